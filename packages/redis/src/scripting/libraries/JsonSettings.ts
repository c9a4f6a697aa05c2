/** The settings of `cjson`. In Redis they outlast a script, but here another replica may run the next one. */
import { LuaType } from "../LuaApi.ts"
import type { Library, LuaFunction, LuaStack } from "../LuaStack.ts"

const defaults = {
  encodeDepth: 1000,
  decodeDepth: 1000,
  precision: 14,
  encodesInvalidNumbers: false,
  keepsBuffer: true,
  /** An array is sparse if its last index exceeds both `sparseFrom`, and `sparseRatio` times its size. */
  sparseAsObject: false,
  sparseRatio: 2,
  sparseFrom: 10
}

type Settings = Readonly<typeof defaults>
type Parse = (lua: LuaStack, index: number) => number | boolean

const changed = new WeakMap<LuaStack, Settings>()

export const settingsOf = (lua: LuaStack): Settings => changed.get(lua) ?? defaults

export const resetJsonSettings = (lua: LuaStack): void => void changed.delete(lua)

const flag: Parse = (lua, index) => {
  if (lua.typeAt(index) === LuaType.boolean) return lua.booleanAt(index)
  const word = lua.stringAt(index)
  return word === "on" || word === "off" ? word === "on" : lua.failArgument(index, "expected a boolean, 'on' or 'off'")
}

const integer = (min: number, max: number = 2 ** 31 - 1): Parse => (lua, index) => {
  const value = lua.intAt(index)
  return value >= min && value <= max ? value : lua.failArgument(index, `expected integer between ${min} and ${max}`)
}

/** The function sets those of its parameters that are given, and returns all. */
const accessor = (...parameters: Array<readonly [keyof Settings, Parse]>): LuaFunction => (lua) => {
  parameters.forEach(([name, parse], i) => {
    if (lua.typeAt(i + 1) > LuaType.nil) changed.set(lua, { ...settingsOf(lua), [name]: parse(lua, i + 1) })
  })
  for (const [name] of parameters) lua.push(settingsOf(lua)[name])
  return parameters.length
}

export const jsonSettings: Library = {
  decode_max_depth: accessor(["decodeDepth", integer(1)]),
  encode_invalid_numbers: accessor(["encodesInvalidNumbers", flag]),
  encode_keep_buffer: accessor(["keepsBuffer", flag]),
  encode_max_depth: accessor(["encodeDepth", integer(1)]),
  encode_number_precision: accessor(["precision", integer(1, 14)]),
  encode_sparse_array: accessor(["sparseAsObject", flag], ["sparseRatio", integer(0)], ["sparseFrom", integer(0)])
}

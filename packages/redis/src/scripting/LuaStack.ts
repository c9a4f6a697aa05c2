import { type Bytes, readBytes, writeBytes } from "../protocol/Bytes.ts"
import { formatSize, LimitExceeded } from "../protocol/Limits.ts"
import { GcOption, type LuaApi, LuaType, type Pointer } from "./LuaApi.ts"
import type { LuaInstance } from "./LuaInstance.ts"
import type { LuaLimits } from "./LuaLimits.ts"

/** It finds its arguments on the stack from index 1, pushes its results, and returns their number. */
export type LuaFunction = (lua: LuaStack) => number

/** `null` is `cjson.null`, and `undefined` is `nil`. */
export type LuaValue = Bytes | number | boolean | null | undefined | LuaFunction | Library

export interface Library {
  readonly [name: string]: LuaValue
}

const scratchBytes = 64 * 1024

/** Makes a function with one result. */
export const returning = (compute: (lua: LuaStack) => LuaValue): LuaFunction => (lua) => {
  lua.push(compute(lua))
  return 1
}

export const checkStringSize = (bytes: number, { stringBytes }: LuaLimits): void => {
  if (bytes > stringBytes) throw new LimitExceeded(`The script has a string of more than ${formatSize(stringBytes)}`)
}

/** Moves values to and from a Lua state. Negative indexes count from the top of its stack. No metamethod is called. */
export class LuaStack {
  readonly instance: LuaInstance
  readonly api: LuaApi
  readonly limits: LuaLimits
  /** The running coroutine. */
  L: Pointer
  private readonly scratch: Pointer

  constructor(instance: LuaInstance) {
    this.limits = instance.limits
    this.instance = instance
    this.api = this.instance.api
    this.scratch = this.api.malloc(scratchBytes)
    this.L = this.api.luaL_newstate()
    instance.onGrowth = () => this.tuneCollector()
    this.tuneCollector()
  }

  /** The index of the top value. At the start of a function, that is the number of its arguments. */
  get top(): number {
    return this.api.lua_gettop(this.L)
  }

  pop(count: number = 1): void {
    this.api.lua_settop(this.L, -count - 1)
  }

  /** Must be called before more than a few values are pushed. */
  reserve(slots: number): void {
    if (this.api.lua_checkstack(this.L, slots) === 0) this.fail("stack overflow")
  }

  typeAt(index: number): number {
    return this.api.lua_type(this.L, index)
  }

  booleanAt(index: number): boolean {
    return this.api.lua_toboolean(this.L, index) !== 0
  }

  /** Like `stringAt`, it converts as Lua does, or raises "bad argument". */
  numberAt(index: number): number {
    return this.api.luaL_checknumber(this.L, index)
  }

  stringAt(index: number): Bytes {
    const start = this.api.luaL_checklstring(this.L, index, this.scratch)
    const { memory } = this.instance
    const length = memory.readUInt32LE(this.scratch)
    checkStringSize(length, this.limits)
    this.limits.time.step(length)
    return readBytes(memory, start, start + length)
  }

  /** Reads a parameter that is an `int` in Redis, which keeps the low 32 bits of a number. */
  intAt(index: number, ifAbsent?: number): number {
    if (ifAbsent !== undefined && this.typeAt(index) <= LuaType.nil) return ifAbsent
    return this.api.luaL_checkinteger(this.L, index)
  }

  integerAt(index: number, ifAbsent: number): number {
    return this.typeAt(index) <= LuaType.nil ? ifAbsent : Math.trunc(this.numberAt(index))
  }

  push(value: LuaValue): void {
    const { api, L } = this
    if (typeof value === "string") this.pushString(value)
    else if (typeof value === "number") api.lua_pushnumber(L, value)
    else if (typeof value === "boolean") api.lua_pushboolean(L, Number(value))
    else if (value === undefined) api.lua_pushnil(L)
    else if (value === null) api.lua_pushlightuserdata(L, 0)
    else if (typeof value === "function") this.pushFunction(value)
    else {
      this.pushTable()
      for (const name in value) this.setField(name, value[name])
    }
  }

  /** It leaves room on the stack to fill the table. */
  pushTable(items: number = 0): void {
    this.reserve(4)
    this.api.lua_createtable(this.L, items, 0)
  }

  replace(index: number, value: LuaValue): void {
    this.push(value)
    this.api.lua_replace(this.L, index)
  }

  /** Pushes a field of the table on top, and returns its type. */
  getField(name: Bytes): number {
    this.pushString(name)
    this.api.lua_rawget(this.L, -2)
    return this.typeAt(-1)
  }

  /** Pushes an item of the table on top, and returns its type. */
  getItem(index: number): number {
    this.api.lua_rawgeti(this.L, -1, index)
    return this.typeAt(-1)
  }

  /** Sets a field of the table on top. */
  setField(name: Bytes, value: LuaValue): void {
    this.pushString(name)
    this.push(value)
    this.storePair()
  }

  /** Pops a key and a value into the table below them. */
  storePair(): void {
    this.api.lua_rawset(this.L, -3)
  }

  /** Pops a value into the table below it. */
  storeItem(index: number): void {
    this.api.lua_rawseti(this.L, -2, index)
  }

  pushCopy(index: number): void {
    this.api.lua_pushvalue(this.L, index)
  }

  /** Walks over the table on top. `visit` finds a key at -2 and its value at -1, and must leave them there. */
  forEachPair(visit: () => void): void {
    this.reserve(4)
    for (this.push(undefined); this.api.lua_next(this.L, -2) !== 0; this.pop()) visit()
  }

  /** The number of keys of the table on top, and the largest one if all are positive integers. */
  measureTable(): { size: number; lastIndex: number | undefined } {
    let [size, last] = [0, 0]
    this.forEachPair(() => {
      const key = this.typeAt(-2) === LuaType.number ? this.numberAt(-2) : 0
      last = key >= 1 && Number.isInteger(key) ? Math.max(last, key) : Infinity
      size++
    })
    return { size, lastIndex: last === Infinity ? undefined : last }
  }

  /** Pushes the compiled function and returns true, or pushes a message. The source is never taken for bytecode. */
  compile(source: Bytes, name: string): boolean {
    const { api, L } = this
    this.pushString(source.startsWith("\x1b") ? ` ${source}` : source)
    const failure = api.luaL_loadbuffer(L, api.lua_tolstring(L, -1, 0), api.lua_objlen(L, -1), this.toCString(name))
    api.lua_replace(L, -2)
    return failure === 0
  }

  /** Raises the value on top as an error of Lua. */
  raise(): never {
    return this.api.lua_error(this.L)
  }

  /** Raises a message, after the caller's line. */
  fail(message: string): never {
    this.api.luaL_where(this.L, 1)
    this.pushString(message)
    this.api.lua_concat(this.L, 2)
    return this.raise()
  }

  failArgument(index: number, message: string): never {
    return this.api.luaL_argerror(this.L, index, this.toCString(message))
  }

  /** Lua lets its garbage grow as large as its data, and would then reach the limit with half of that in use. */
  private tuneCollector(): void {
    if (this.instance.memory.length <= this.limits.memoryBytes / 3) return
    this.api.lua_gc(this.L, GcOption.setPause, 120)
    this.api.lua_gc(this.L, GcOption.setStepMultiplier, 400)
  }

  /** The text must be short, and is valid until the next string is moved. */
  private toCString(text: string): Pointer {
    writeBytes(this.instance.memory, this.scratch, `${text}\0`)
    return this.scratch
  }

  private pushString(bytes: Bytes): void {
    const pointer = bytes.length <= scratchBytes ? this.scratch : this.api.malloc(bytes.length)
    writeBytes(this.instance.memory, pointer, bytes)
    this.api.lua_pushlstring(this.L, pointer, bytes.length)
    if (pointer !== this.scratch) this.api.free(pointer)
  }

  private pushFunction(run: LuaFunction): void {
    const pointer = this.instance.addFunction((L) => {
      const outer = this.L
      this.L = L
      try {
        return run(this)
      } finally {
        this.L = outer
      }
    })
    this.api.lua_pushcclosure(this.L, pointer, 0)
  }
}

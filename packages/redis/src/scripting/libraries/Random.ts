/** `math.random` and `math.randomseed`. They use the generator `lrand48` of POSIX, so a seed gives Redis' numbers. */
import { type LuaFunction, type LuaStack, returning } from "../LuaStack.ts"

const [multiplier, increment, lowSeedBits] = [0x5deece66d, 0xb, 0x330e]
/** The state has 48 bits. It is kept in two halves, whose products a double holds exactly. */
const half = 2 ** 24
const [highMultiplier, lowMultiplier] = [Math.floor(multiplier / half), multiplier % half]
const largestDraw = 2 ** 31 - 1

const scale = (lua: LuaStack, fraction: number): number => {
  const { top } = lua
  if (top === 0) return fraction
  if (top > 2) lua.fail("wrong number of arguments")
  const [least, most] = top === 1 ? [1, lua.intAt(1)] : [lua.intAt(1), lua.intAt(2)]
  if (least > most) lua.failArgument(top, "interval is empty")
  return Math.floor(fraction * (most - least + 1)) + least
}

export const createRandomFunctions = (firstSeed: number): Record<"random" | "randomseed", LuaFunction> => {
  let [high, low] = [0, 0]
  const setSeed = (seed: number): void => {
    high = seed >>> 8
    low = (seed & 0xff) << 16 | lowSeedBits
  }
  const draw = (): number => {
    const product = low * lowMultiplier + increment
    high = (high * lowMultiplier + low * highMultiplier + Math.floor(product / half)) % half
    low = product % half
    return high << 7 | low >>> 17
  }
  setSeed(firstSeed)
  return {
    random: returning((lua) => scale(lua, draw() % largestDraw / largestDraw)),
    randomseed: (lua) => {
      setSeed(lua.intAt(1))
      return 0
    }
  }
}

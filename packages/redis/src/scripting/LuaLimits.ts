import { maxLuaBytes, MiB } from "../protocol/Limits.ts"
import type { MemoryBudget } from "../protocol/MemoryBudget.ts"
import type { TimeLimit } from "../protocol/TimeLimit.ts"

/** What a script may use. */
export interface LuaLimits {
  readonly time: TimeLimit
  readonly memoryBytes: number
  /** With more memory, Lua is soon replaced. */
  readonly keptBytes: number
  /** One string that enters or leaves a library. */
  readonly stringBytes: number
  readonly requestBytes: number
  readonly replyBytes: number
}

/** Lua starts with this much, of which a quarter is its stack. */
const initialBytes = 16 * MiB

/** A clean-up lists all that it removes. So unless the container is small, Lua's memory grows with that of the keys. */
export const findLuaLimits = (time: TimeLimit, budget: MemoryBudget, maxMemory: number): LuaLimits => {
  const forKeys = budget.luaBytes < maxLuaBytes ? 0 : Math.min(Math.floor(maxMemory / 2 / MiB), 1024) * MiB
  const memoryBytes = Math.max(budget.luaBytes, forKeys, 1.5 * initialBytes)
  return {
    time,
    memoryBytes,
    keptBytes: Math.max(Math.min(memoryBytes / 3, 64 * MiB), initialBytes),
    stringBytes: budget.request.argumentBytes,
    requestBytes: budget.request.bytes,
    replyBytes: budget.replyBytes
  }
}

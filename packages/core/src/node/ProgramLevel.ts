import { Context } from "effect"
import { ownLevel } from "../domain/Features.ts"

/** Tells the level of a node's program. Simulations raise it, so that a node acts like a later release. */
export const ProgramLevel = Context.Reference<() => number>("@distkv/core/ProgramLevel", {
  defaultValue: () => () => ownLevel
})

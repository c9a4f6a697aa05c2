/** The amount of work that a node applies in one turn. Tests reduce it. */
import { Context } from "effect"
import { turnWork } from "../store/keys/Work.ts"

export const TurnWork = Context.Reference<number>("@distkv/core/TurnWork", { defaultValue: () => turnWork })

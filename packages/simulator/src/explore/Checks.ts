/** `always`, `sometimes` and `note` for one run. */
import { Effect } from "effect"
import { types } from "node:util"
import { demand } from "../service/Arguments.ts"
import { locateError } from "../service/Errors.ts"
import type { Moments } from "../service/Moments.ts"
import { showValue } from "../service/Texts.ts"
import type { Checks } from "./Contract.ts"
import { currentOwner } from "./Globals.ts"
import type { Journal } from "./Journal.ts"
import { ServiceProcess } from "./ServiceProcess.ts"

export const makeChecks = (journal: Journal, moments: Moments): Checks => {
  const findNode = (owner = currentOwner.getStore()): string | null =>
    owner instanceof ServiceProcess ? owner.host.label : null
  const checkArguments = (name: string, holds: unknown, text: unknown): void =>
    demand(
      typeof text === "string" && typeof holds !== "function" && !types.isPromise(holds) && !Effect.isEffect(holds),
      `${name} takes a boolean and then a text; call or await the condition first`
    )
  const always: Checks["always"] = (holds, message) => {
    checkArguments("always", holds, message)
    if (holds || currentOwner.getStore()?.isOver === true) return
    const cause = new Error(message)
    Error.captureStackTrace(cause, always)
    journal.fail(findNode(), { reason: "always", message, place: locateError(cause), cause })
  }
  return {
    always,
    sometimes: (holds, text) => {
      checkArguments("sometimes", holds, text)
      if (!journal.isMuted) journal.sometimes.set(text, journal.sometimes.get(text) || holds)
    },
    note: (text: unknown) => {
      const owner = currentOwner.getStore()
      journal.begin("note", findNode(), typeof text === "string" ? text : showValue(text))
      if (owner instanceof ServiceProcess) moments.note(owner.host, "after note", "")
    }
  }
}

/** Tells a transaction as one call. Its reads and commits keep their moments, at which faults can strike. */
import type { ObserveTransaction } from "@distkv/core/internal/simulator"
import { Context, Effect, Exit } from "effect"
import { guardFailed } from "./CallTexts.ts"
import { describeBriefly } from "./Errors.ts"

type TellEnd = (result: string, isOk: boolean) => void

/** Tells that something begins. Its result tells the end. A function gives a text that still grows. */
export type Tell = (kind: "store" | "work", text: string | (() => string)) => TellEnd

type TellPart = (text: string) => TellEnd

/** Set for the calls that a transaction makes. */
export const TransactionPart: Context.Reference<TellPart | null> = Context.Reference<TellPart | null>(
  "@distkv/simulator/TransactionPart",
  { defaultValue: () => null }
)

export const observeTransactions = (tell: Tell): ObserveTransaction => (kv, run) => {
  /** The calls of each run of the function, by their texts. Only the last run is told. */
  const runs: Array<Map<string, string>> = [new Map()]
  const tellPart: TellPart = (text) => {
    const parts = runs.at(-1)!
    const call = text.replace(/^txn: /, "").replace(/^getMany (.*?)( \{[^{]*\})?$/s, "get $1")
    parts.set(call, call)
    return (result, isOk) => {
      if (result === guardFailed) runs.push(new Map())
      else if (isOk && !text.startsWith("txn")) parts.set(call, `${call} (${result})`)
    }
  }
  const asPart = <Call extends (...args: never) => Effect.Effect<unknown, unknown>>(call: Call): Call =>
    ((...args) => Effect.provideService(call(...args), TransactionPart, tellPart)) as Call
  const end = tell(
    "store",
    () => `transaction: ${[...runs.findLast(({ size }) => size > 0)?.values() ?? []].join(", ")}`
  )
  return Effect.onExit(run({ getMany: asPart(kv.getMany), list: asPart(kv.list), txn: asPart(kv.txn) }), (exit) => {
    const conflicts = runs.length - 1
    const remark = conflicts === 0 ? "" : `, after ${conflicts} ${conflicts === 1 ? "conflict" : "conflicts"}`
    end((Exit.isSuccess(exit) ? "ok" : describeBriefly(exit.cause)) + remark, Exit.isSuccess(exit))
    return Effect.void
  })
}

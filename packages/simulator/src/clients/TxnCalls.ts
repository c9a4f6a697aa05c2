/**
 * Transactions of simulated clients. Both branches set at most one key, to the same unique value, so that the log shows
 * whether the txn took effect, whatever its branch.
 */
import {
  type DistKv,
  type Entry,
  Guard,
  InvalidRequest,
  Op,
  type ServiceError,
  type Txn,
  type TxnResponse
} from "@distkv/core"
import { type CommandOf, txnCommand } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import { textOf } from "../invariants/state/AppliedHistory.ts"
import type { Prng } from "../world/Prng.ts"
import type { Call } from "./History.ts"
import { entryText, executeTxn, type StoredEntries, type TxnEffect } from "./SequentialTxn.ts"
import type { Moment } from "./StoreMoments.ts"

export interface TxnInput {
  readonly op: "txn"
  readonly txn: Txn
  /** The value that both branches set; null if the txn sets nothing. */
  readonly mark: string | null
}

export interface TxnOutput {
  readonly _tag: "Txn"
  readonly revision: number
  readonly succeeded: boolean
  readonly responses: ReadonlyArray<string>
  readonly isChanged: boolean
}

/** Checks a txn that was drawn; null if it is invalid. */
const commandOf = (txn: Txn): CommandOf<"GuardedTxn"> | null => {
  const command = txnCommand(txn, Number.MAX_SAFE_INTEGER)
  return command instanceof InvalidRequest ? null : command
}

export const drawTxn = (random: Prng, keys: number, latest: number, nextMark: () => string): TxnInput => {
  const key = () => `m/${random.int(1, keys)}`
  const mark = random.chance(0.7) ? nextMark() : null
  const guard = (): Guard =>
    random.pick([
      () => Guard.absent(key()),
      () => Guard.present(key()),
      () => Guard.modRevision(key(), random.pick(["<", ">"]), Math.max(0, latest - random.int(0, 30))),
      () => Guard.version(key(), random.pick(["=", "!="]), random.int(1, 3)),
      () => Guard.value(key(), random.pick(["<", ">"]), `v${random.int(1, 9)}`),
      () => Guard.empty({ prefix: key() })
    ])()
  const read = (): Op =>
    random.pick([
      () => Op.get(key()),
      // Some of these revisions are reached while the txn is under way.
      () => Op.get(key(), random.chance(0.3) ? { atRevision: Math.max(1, latest - random.int(-8, 20)) } : {}),
      () => Op.list({ prefix: "m/", limit: random.int(1, 5), reverse: random.chance(0.5), count: random.chance(0.5) })
    ])()
  const removal = (): Op =>
    random.pick([
      () => Op.delete(key(), { previous: random.chance(0.5) }),
      () => Op.deleteRange({ from: key(), to: "m/9" }),
      () => Op.deleteRange({ prefix: "m/", limit: random.int(1, 3) })
    ])()
  const isReading = mark === null && random.chance(0.5)
  const branch = (): ReadonlyArray<Op> => {
    const reads = [read(), read()]
    const set = mark === null ? [] : [Op.set(key(), mark, { previous: random.chance(0.5) })]
    const full = [read(), ...(isReading ? [] : [removal(), ...set, removal()]), ...reads]
    // Most removals include the key that is set, which is not allowed.
    return commandOf({ then: full }) === null ? [read(), ...set, ...reads] : full
  }
  const guards = Array.from({ length: random.int(0, 2) }, guard)
  return { op: "txn", mark, txn: { if: guards, then: branch(), else: branch() } }
}

const shown = (entry: Entry | null | undefined): string =>
  entry ? entryText(entry.key, { ...entry, value: textOf(entry.value) }) : "none"

/** The same texts as those of `SequentialTxn`. */
export const responseText = (response: TxnResponse): string => {
  if (response === null || "value" in response) return shown(response)
  if ("entries" in response) {
    const { count, entries, more } = response
    return `[${entries.map(shown).join()}] more ${more}${count === undefined ? "" : ` of ${count}`}`
  }
  const previous = "previous" in response ? ` ${shown(response.previous)}` : ""
  if ("created" in response) return `${response.created ? "created" : "set"}${previous}`
  return `deleted ${response.deleted}${previous}${"more" in response ? ` more ${response.more}` : ""}`
}

export const requestTxn = (
  kv: DistKv["Service"],
  { txn }: TxnInput,
  options: Parameters<DistKv["Service"]["txn"]>[1]
): Effect.Effect<TxnOutput, ServiceError> =>
  Effect.map(kv.txn(txn, options), ({ responses, revision, succeeded }) => ({
    _tag: "Txn",
    revision,
    succeeded,
    responses: responses.map(responseText),
    isChanged: responses.some((response) =>
      response !== null && ("created" in response || ("deleted" in response && Number(response.deleted) > 0))
    )
  }))

export const txnText = ({ txn }: TxnInput): string => `txn ${JSON.stringify(txn)}`

/** Compares an answer with the store at its revision and right before it. */
export const compareTxn = (
  { txn }: TxnInput,
  output: TxnOutput,
  at: Moment,
  before: Moment,
  entriesAt: (revision: number) => StoredEntries | null
): string | null => {
  const command = commandOf(txn)
  if (command === null) return "an invalid txn was executed"
  const says = (effect: TxnEffect | null): effect is TxnEffect =>
    effect !== null && effect.succeeded === output.succeeded &&
    effect.responses.join("; ") === output.responses.join("; ")
  if (!output.isChanged) {
    const effect = executeTxn(command, at.entries, output.revision, entriesAt)
    return says(effect) && effect.changes.size === 0 ? null : "wrong responses"
  }
  if (at.made?.command._tag !== "GuardedTxn") return "not what was committed there"
  const effect = executeTxn(command, before.entries, output.revision - 1, entriesAt)
  if (!says(effect)) return "wrong responses"
  const isMade = [...effect.changes].every(([key, entry]) =>
    entryText(key, entry) === entryText(key, at.entries.get(key))
  )
  return isMade ? null : "another txn was committed there"
}

/** These must happen in many runs. */
export const txnHappenings = [
  "txn that held",
  "txn that did not hold",
  "txn that only reads",
  "txn that deletes"
] as const

/** Counts what txns did, for `Coverage`. */
export const countTxns = (
  calls: ReadonlyArray<Call>,
  happened: (name: (typeof txnHappenings)[number]) => void
): void => {
  for (const { input, result } of calls) {
    if (input.op !== "txn" || result._tag !== "Answered" || result.output._tag !== "Txn") continue
    const { isChanged, succeeded } = result.output
    happened(succeeded ? "txn that held" : "txn that did not hold")
    if (!isChanged) happened("txn that only reads")
    else if (input.mark === null) happened("txn that deletes")
  }
}

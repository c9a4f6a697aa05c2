/**
 * Deletes a run that has ended, with all its parts. A small run goes in one txn. A large one loses its request `run`
 * last: until then, starting it again returns its result and replays nothing, so a crash in between does no harm.
 */
import { Guard, type Guards } from "@distkv/core"
import { skipFolder } from "@distkv/jobs/internal"
import { Effect, Predicate, Stream } from "effect"
import { commit } from "../cluster/Commit.ts"
import { type RunName, toEntity } from "../runs/Run.ts"
import { type Part, partsPerTxn, type Pass, readParts } from "./Parts.ts"
import { type Ended, readEnd } from "./Progress.ts"

/** Guards that hold if a folder has no other keys than those of the parts. */
const guardGaps = (folder: string, parts: ReadonlyArray<Part>): Guards => {
  const known = parts.map(({ key }) => key).filter((key) => key.startsWith(folder))
  return [folder, ...known.map((key) => `${key}!`)].map((from, i) =>
    Guard.empty({ from, to: known[i] ?? skipFolder(folder) })
  )
}

/** False if anything has changed since it was read. */
const deleteParts = ({ records }: Pass, guards: Guards, parts: ReadonlyArray<Part>) =>
  commit(records, null, {
    steps: parts.flatMap(({ steps }) => steps),
    guards: [...guards, ...parts.flatMap((part) => part.guards)],
    ops: parts.flatMap(({ ops }) => ops)
  }).pipe(
    Effect.as(true),
    Effect.catchTag("ClusterRefused", (error) => error.reason === "GuardFailed" ? Effect.succeed(false) : error)
  )

/** Deletes all parts but the request `run`, and returns that one. Null if the run is needed after all. */
const deleteSteps = Effect.fnUntraced(function*(pass: Pass, run: RunName, { guard, result }: Ended) {
  const last: Array<Part> = []
  let isStopped = false
  yield* readParts(pass, run).pipe(
    Stream.filter((part) => {
      if (part === null || result === null || part.steps[0]?.id !== result.id) return true
      last.push(part)
      return false
    }),
    Stream.grouped(partsPerTxn),
    Stream.runForEachWhile(Effect.fnUntraced(function*(parts) {
      isStopped = !parts.every(Predicate.isNotNull) || !(yield* deleteParts(pass, [guard], parts))
      return !isStopped
    }))
  )
  return isStopped ? null : last
})

/**
 * Returns true if the run was deleted. If the run does not exist, this deletes the messages that were sent to it too
 * late, or too early.
 */
export const deleteRun = Effect.fnUntraced(function*(pass: Pass, run: RunName) {
  const { cutoff, records } = pass
  const end: Ended | null = yield* readEnd(records, run)
  if (end === null || (end.result !== null && end.result.at >= cutoff)) return false
  // Nothing is deleted before all parts have been read.
  const first: Array<Part> = []
  let isKept = false
  yield* Stream.runForEachWhile(readParts(pass, run), (part) =>
    Effect.sync(() => {
      if (part === null) isKept = true
      else if (first.length <= partsPerTxn) first.push(part)
      return !isKept
    }))
  if (isKept || first.length === 0) return false
  const parts = first.length <= partsPerTxn ? first : yield* deleteSteps(pass, run, end)
  if (parts === null) return false
  const folders = [records.keys.address(toEntity(run)), records.keys.notes(toEntity(run))]
  return yield* deleteParts(pass, [end.guard, ...folders.flatMap((folder) => guardGaps(folder, parts))], parts)
})

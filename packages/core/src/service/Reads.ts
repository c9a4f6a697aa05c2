/** The calls that read entries. */
import { Effect, Exit, type Scope } from "effect"
import type { DirectCalls, Done } from "../DirectCalls.ts"
import type { AtRevision, DistKv, EntriesOptions, ListOptions, ListResult, ReadEntry, ReadOptions } from "../DistKv.ts"
import { type Compacted, InvalidRequest, KeyNotFound, type ReadError } from "../DistKvError.ts"
import type { Key } from "../domain/Entry.ts"
import type { Revision } from "../domain/Position.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { answered } from "../requests/Answers.ts"
import { type Checked, checkKeys, keyOf } from "../requests/Checks.ts"
import type { Page } from "../requests/Page.ts"
import { atOf, deadlineOf, demandOf, pageOf, type ReadDemand } from "../requests/Requests.ts"
import type { Calls, Look } from "./Calls.ts"
import { awaitDeletion } from "./expiry/Deletions.ts"
import { awaitFloor, explainFloorWait } from "./FloorWait.ts"
import { demandAt, entryLook, manyLook, pageLook } from "./LongReads.ts"
import { presentPageLook } from "./Pages.ts"
import { copyPages, type ServedCopy } from "./RangeCopies.ts"
import { withTime } from "./TimeLeft.ts"

const notFound = (key: Key, revision: Revision, consistency: ReadEntry["consistency"]): Exit.Exit<never, KeyNotFound> =>
  Exit.fail(answered(() => new KeyNotFound({ key, revision, consistency })))

/** The present entry of a key, as a `Look`. The value belongs to the node, unless it `isCopied`. */
const lookUp = (
  node: RaftNode,
  key: Key,
  consistency: ReadEntry["consistency"],
  isCopied = false
): Exit.Exit<ReadEntry, KeyNotFound> | null => {
  const { machine, reads } = node.state
  const { diskWork, revision } = machine
  const entry = machine.get(key)
  reads.looked(machine.diskWork - diskWork)
  if (entry === undefined) return notFound(key, revision, consistency)
  // Every read runs this, and naming the fields is faster than a spread.
  const { createRevision, leaseId, modRevision, version } = entry
  const value = isCopied ? new Uint8Array(entry.value) : entry.value
  reads.looked(value.length)
  const found = { key, value, createRevision, modRevision, version, leaseId, revision, consistency }
  if (machine.ends.timedCount === 0) return Exit.succeed(found)
  const timed: ReadEntry = withTime(node, found)
  if (timed.expiresInMs !== 0) return Exit.succeed(timed)
  return consistency === "stale" ? notFound(key, revision, consistency) : awaitDeletion(node.state, [key])
}

/** Reads at revision `at`, or at the present one. `begin` makes the state of one run. */
const readAt = <A, E>(
  node: RaftNode,
  calls: Calls,
  demand: Checked<ReadDemand>,
  timeout: Checked<number>,
  at: Checked<Revision | null>,
  begin: () => Look<A, E>
): Effect.Effect<A, E | ReadError> => {
  if (at instanceof InvalidRequest) return Effect.fail(at)
  if (demand instanceof InvalidRequest) return Effect.fail(demand)
  if (at === null) return Effect.suspend(() => calls.read(demand, timeout, begin()))
  return Effect.flatMap(
    awaitFloor(node, timeout),
    (left) => calls.read(demandAt(node.state, demand, at), left, lookInPast(demand, begin()))
  )
}

/** The past does not change, so reading it without the leader is as good as a linearizable read. */
const lookInPast = <A, E>({ consistency }: ReadDemand, look: Look<A, E>): Look<A, E> => () =>
  look(consistency === "stale" ? "stale" : "linearizable")

/** `get` with a callback. It returns a present value itself, not a copy. */
export const makeDirectGet = (node: RaftNode, calls: Calls): DirectCalls["get"] => {
  const { state } = node
  type Answer = Done<ReadEntry, KeyNotFound | ReadError | Compacted>
  const getPast = (key: Key, options: ReadOptions & AtRevision, done: Answer): void => {
    const at = atOf(options)
    const demand = demandOf(options)
    if (at instanceof InvalidRequest) return done(Exit.fail(at))
    if (demand instanceof InvalidRequest) return done(Exit.fail(demand))
    if (!state.floor.isReached) return done(Exit.fail(explainFloorWait(state)))
    const look = lookInPast(demand, entryLook(node, key, at!))
    calls.beginRead<ReadEntry, KeyNotFound | Compacted | InvalidRequest>(
      demandAt(state, demand, at!),
      deadlineOf("read", options),
      look,
      done
    )
  }
  const get = (key: string, options: (ReadOptions & AtRevision) | undefined, done: Answer): void => {
    const checked = keyOf(key)
    if (checked instanceof InvalidRequest) return done(Exit.fail(checked))
    if (options?.atRevision !== undefined) return getPast(checked, options, done)
    const timeout = deadlineOf("read", options)
    calls.beginRead(demandOf(options), timeout, (consistency) => lookUp(node, checked, consistency), done)
  }
  // Only a read of the past fails with `Compacted`.
  return get as DirectCalls["get"]
}

type Reads = Pick<DistKv["Service"], "get" | "getMany" | "list">

export const makeReads = (node: RaftNode, calls: Calls): Reads => {
  const get = (key: string, options?: Parameters<Reads["get"]>[1] & AtRevision) => {
    const checked = keyOf(key)
    if (checked instanceof InvalidRequest) return Effect.fail(checked)
    const demand = demandOf(options)
    const timeout = deadlineOf("read", options)
    return options?.atRevision === undefined
      ? calls.read(demand, timeout, (consistency) => lookUp(node, checked, consistency, true))
      : readAt(
        node,
        calls,
        demand,
        timeout,
        atOf(options),
        () => entryLook(node, checked, options.atRevision as Revision)
      )
  }
  const list = (options?: ListOptions & AtRevision): Effect.Effect<ListResult, ReadError | Compacted> => {
    const page = pageOf(options)
    if (page instanceof InvalidRequest) return Effect.fail(page)
    const timeout = deadlineOf("list", options)
    const demand = demandOf(options, true)
    const at = atOf(options)
    return at === null && !page.count
      ? Effect.suspend(() => calls.read(demand, timeout, presentPageLook(node, page)))
      : readAt(node, calls, demand, timeout, at, () => pageLook(node, page, at as Revision | null, calls.share))
  }
  return {
    // Without `atRevision`, these do not fail with `Compacted`: a read of the present starts again.
    get: get as Reads["get"],
    list: list as Reads["list"],
    getMany: (keys, options) => {
      const checked = checkKeys(keys)
      if (checked instanceof InvalidRequest) return Effect.fail(checked)
      const at = atOf(options)
      const demand = demandOf(options, true)
      const timeout = deadlineOf("read", options)
      return readAt(node, calls, demand, timeout, at, () => manyLook(node, checked, at as Revision | null))
    }
  }
}

/** Copies ranges, for `entries`. */
export const makeRangeCopies =
  (node: RaftNode, calls: Calls) =>
  (options: EntriesOptions): Effect.Effect<ServedCopy, ReadError | Compacted, Scope.Scope> => {
    const timeout = deadlineOf("entries", options)
    const demand = demandOf(options, true)
    const readPage = (page: Page, at: Revision | null) =>
      readAt(node, calls, demand, timeout, at, () => {
        const look = pageLook(node, page, at)
        return (consistency) => {
          const exit = look(consistency)
          return exit === null ? null : Exit.map(exit, (result) => ({ result, applied: node.state.machine.applied }))
        }
      })
    const at = atOf(options)
    const page = pageOf(options)
    if (at instanceof InvalidRequest) return Effect.fail(at)
    if (page instanceof InvalidRequest) return Effect.fail(page)
    return copyPages(node, { ...page, limit: node.entriesPage }, timeout, at, readPage, calls.share)
  }

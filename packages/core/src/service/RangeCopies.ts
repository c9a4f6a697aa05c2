/** Copies of whole ranges at one revision, of any size and for readers of any speed. */
import { Array as Arr, Effect, Option, type Scope, Stream } from "effect"
import type { ListResult } from "../DistKv.ts"
import { type Compacted, InvalidRequest, type ReadError, StorageFailed } from "../DistKvError.ts"
import { compareKeys, type Entry, withoutValue } from "../domain/Entry.ts"
import type { LogIndex, Revision } from "../domain/Position.ts"
import { SnapshotReader } from "../formats/SnapshotReader.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { readStored } from "../node/readStored.ts"
import type { EntryCopy, Scan } from "../ports/StateStore.ts"
import type { RangeCopy } from "../RangeCopy.ts"
import type { Checked } from "../requests/Checks.ts"
import type { Page } from "../requests/Page.ts"
import { owned } from "../requests/Values.ts"
import { turnWork } from "../store/keys/Work.ts"
import type { Share } from "./admission/Share.ts"
import { checkpointWith, checkRunning, readSnapshot, runCopyStep } from "./Backup.ts"
import { ReadTime } from "./expiry/ReadTime.ts"
import { countingRefusal } from "./NodeStatus.ts"
import { withTime } from "./TimeLeft.ts"

/** Reads one page, with the index that was applied then. */
export type ReadPage = (
  page: Page,
  at: Revision | null
) => Effect.Effect<{ readonly result: ListResult; readonly applied: LogIndex }, ReadError | Compacted>

export interface ServedCopy extends RangeCopy {
  /** Unless this is set, the values may be the store's own, or share a buffer. */
  readonly ownsValues?: true
  /** The entries of `EntryCopy.measure`, if the store has that. */
  readonly measure?: ((wantedBytes: number) => RangeCopy["entries"]) | undefined
}

/** For callers, who may keep or change a value. A server only encodes it, and saves this copy. */
export const withOwnValues = ({ entries, ownsValues, revision }: ServedCopy): RangeCopy => ({
  revision,
  entries: ownsValues ? entries : Stream.map(entries, owned)
})

/**
 * A range that fits on one page is read like a page. A larger one is copied from a checkpoint, so that neither writes
 * nor a cut of the history affect a slow reader. If it cannot be copied, it is read in pages, which a cut ends.
 */
export const copyPages = Effect.fnUntraced(function*(
  node: RaftNode,
  page: Page,
  timeout: Checked<number>,
  at: Revision | null,
  readPage: ReadPage,
  share: Share | undefined
): Effect.fn.Return<ServedCopy, ReadError | Compacted, Scope.Scope> {
  if (timeout instanceof InvalidRequest) return yield* timeout
  const { machine, parts: { clock } } = node.state
  const deadline = clock() + timeout
  // The page is not kept during the waits below.
  const first = yield* Effect.map(
    readPage(page, at),
    ({ applied, result: { consistency, entries, more, revision } }): ServedCopy | FirstPage =>
      more
        ? { applied, isStale: consistency === "stale" }
        : { revision, entries: Stream.fromArray(entries), ownsValues: true }
  )
  if (!("applied" in first)) return first
  const index = at === null && !first.isStale ? yield* awaitEnded(node, page, readPage) : first.applied
  const prepare = Effect.gen(function*() {
    if (share !== undefined) yield* countingRefusal(node, share.holdCopy(deadline - clock()))
    if (at === null || !machine.isSaved(at)) yield* checkpointWith(node, index, deadline - clock())
  })
  if (at !== null) return yield* copyPast(node, page, at, prepare, readPage)
  yield* prepare
  const copy = yield* copyPresent(node, page, readPage)
  return first.isStale ? hideEnded(node, copy) : copy
})

interface FirstPage {
  readonly applied: LogIndex
  readonly isStale: boolean
}

/**
 * Reads the keys of the range in pages, each of which waits for the deletion of its ended keys. That stops once the
 * whole store has none from before the call. Returns the index that the copy must include.
 */
const awaitEnded = Effect.fnUntraced(function*(
  node: RaftNode,
  page: Page,
  readPage: ReadPage
): Effect.fn.Return<LogIndex, ReadError | Compacted> {
  const time = new ReadTime(node)
  const keys = { ...page, scan: { ...page.scan, keysOnly: true } }
  let { after } = page
  while (time.search() !== null) {
    const { result: { entries, more } } = yield* readPage({ ...keys, after }, null)
    if (!more) break
    after = entries.at(-1)!.key
  }
  return node.state.machine.applied
})

/** A key with a time to live that is gone since the checkpoint may have ended before the call, so it is hidden too. */
const hideEnded = ({ state: { machine } }: RaftNode, copy: ServedCopy): ServedCopy => {
  const isShown = ({ expiresInMs, key, ttl }: Entry): boolean =>
    ttl === undefined || (expiresInMs === undefined ? machine.metadata(key) !== undefined : expiresInMs > 0)
  const hide = (all: RangeCopy["entries"]): RangeCopy["entries"] => Stream.filter(all, isShown)
  const { entries, measure } = copy
  return { ...copy, entries: hide(entries), measure: measure && ((bytes) => hide(measure(bytes))) }
}

const copyPresent = Effect.fnUntraced(function*(
  node: RaftNode,
  page: Page,
  readPage: ReadPage
): Effect.fn.Return<ServedCopy, ReadError, Scope.Scope> {
  const { past } = node.stateStore
  if (past === undefined) return yield* copyFromSnapshot(node, scanAfter(page))
  const copy = yield* runCopyStep(node, past.copy(scanAfter(page)))
  if (copy === null) return yield* noCheckpoint()
  return serveCopy(node, copy, page, readPage)
})

/** Pages need no disk space and no checkpoint, so they take over if the copy cannot begin. */
const copyPast = Effect.fnUntraced(function*(
  node: RaftNode,
  page: Page,
  at: Revision,
  prepare: Effect.Effect<void, ReadError, Scope.Scope>,
  readPage: ReadPage
): Effect.fn.Return<ServedCopy, ReadError, Scope.Scope> {
  const { past } = node.stateStore
  const copy = past?.copyAt === undefined ? null : yield* prepare.pipe(
    Effect.andThen(runCopyStep(node, past.copyAt(scanAfter(page), at))),
    Effect.catchTag(["Overloaded", "DeadlineExceeded"], () => Effect.succeed(null))
  )
  return copy === null
    ? { revision: at, entries: streamPages(page, at, readPage) }
    : serveCopy(node, copy, page, readPage)
})

const serveCopy = (node: RaftNode, copy: EntryCopy, page: Page, readPage: ReadPage): ServedCopy => {
  const { measure, revision } = copy
  return {
    revision,
    entries: streamCopyOrPages(node, copy, page, readPage),
    measure: measure && ((bytes) => streamCopyOrPages(node, { revision, next: measure(bytes) }, page, readPage))
  }
}

/** If writes need the disk space of the copy, pages continue after its last entry. */
const streamCopyOrPages = (node: RaftNode, copy: EntryCopy, page: Page, readPage: ReadPage): RangeCopy["entries"] => {
  const at = copy.revision
  const copied = streamCopy(node, copy, streamPages(page, at, readPage))
  return Stream.suspend(() => {
    let { after } = page
    const noteEnd = (entries: Arr.NonEmptyReadonlyArray<Entry>) => {
      after = Arr.lastNonEmpty(entries).key
      return entries
    }
    const readRest = () => streamPages({ ...page, after }, at, readPage)
    return Stream.catchTag(Stream.mapArray(copied, noteEnd), "Overloaded", readRest)
  })
}

const streamPages = (page: Page, at: Revision, readPage: ReadPage): RangeCopy["entries"] =>
  Stream.paginate(page.after, (after) =>
    Effect.map(
      readPage({ ...page, after }, at),
      ({ result: { entries, more } }) => [entries, more ? Option.some(entries.at(-1)!.key) : Option.none()] as const
    ))

/** The scan without the keys up to `after`. */
const scanAfter = ({ after, scan }: Page): Scan => {
  if (after === null) return scan
  if (scan.reverse) return scan.to === null || compareKeys(after, scan.to) < 0 ? { ...scan, to: after } : scan
  // The lowest key after this one.
  const next = `${after}\0`
  return scan.from === null || compareKeys(next, scan.from) > 0 ? { ...scan, from: next } : scan
}

const noCheckpoint = (): StorageFailed => new StorageFailed({ message: "there is no checkpoint to copy" })

/** Each time to live may have to be read from the disk, so this pauses when it has waited for a turn's length. */
const addTimes = Effect.fnUntraced(function*(node: RaftNode, entries: ReadonlyArray<Entry>) {
  const { machine } = node.state
  const shown: Array<Entry> = []
  while (true) {
    yield* checkRunning(node)
    yield* readStored(node, () => {
      const pauseAt = machine.diskWork + turnWork
      while (shown.length < entries.length && machine.diskWork < pauseAt) {
        shown.push(withTime(node, entries[shown.length]!))
      }
    })
    if (shown.length === entries.length) return shown
    yield* Effect.yieldNow
  }
})

/** `pages` has the same entries, for a copy that can be read only once. */
const streamCopy = (node: RaftNode, copy: EntryCopy, pages: RangeCopy["entries"]): RangeCopy["entries"] => {
  let runs = 0
  return Stream.suspend(() => {
    const next = runs++ === 0 ? copy.next : copy.reread?.()
    if (next === undefined) return pages
    return Stream.paginate(null, () =>
      Effect.gen(function*() {
        yield* checkRunning(node)
        const entries = yield* runCopyStep(node, next)
        if (entries === null) return [[], Option.none<null>()] as const
        return [yield* addTimes(node, entries), Option.some(null)] as const
      }))
  })
}

/** A minimal store cannot copy a range, but it can copy the whole state. */
const copyFromSnapshot = Effect.fnUntraced(function*(
  node: RaftNode,
  scan: Scan
): Effect.fn.Return<RangeCopy, ReadError, Scope.Scope> {
  if (scan.reverse) {
    return yield* new InvalidRequest({
      message: "the storage of this node can read a range of more than one page in key order only, not in reverse"
    })
  }
  const stored = node.stateStore.snapshot(node.state.clusterId, "present")
  const snapshot = yield* runCopyStep(node, stored)
  if (snapshot === null) return yield* noCheckpoint()
  const entries = Stream.suspend(() => {
    let found: Array<Entry> = []
    const reader = new SnapshotReader({
      header: () => undefined,
      row: (row) => {
        if (row._tag !== "Entry" || !isWithin(scan, row.entry)) return
        const { entry } = row
        found.push(withTime(node, scan.keysOnly ? withoutValue(entry) : owned(entry)))
      }
    })
    return Stream.flattenIterable(Stream.mapEffect(readSnapshot(node, snapshot), (bytes) => {
      found = []
      return Effect.as(readStored(node, () => reader.push(bytes)), found)
    }))
  })
  return { revision: snapshot.header.revision, entries }
})

const isWithin = ({ from, prefix, to }: Scan, { key }: Entry): boolean =>
  (from === null || compareKeys(key, from) >= 0) && (to === null || compareKeys(key, to) < 0) &&
  (prefix === null || key.startsWith(prefix))

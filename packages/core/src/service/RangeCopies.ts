/** Copies of whole ranges at one revision, of any size and for readers of any speed. */
import { Effect, Option, type Scope, Stream } from "effect"
import type { ListResult } from "../DistKv.ts"
import { type Compacted, InvalidRequest, type ReadError, StorageFailed } from "../DistKvError.ts"
import { compareKeys, type Entry, withoutValue } from "../domain/Entry.ts"
import type { LogIndex, Revision } from "../domain/Position.ts"
import { SnapshotReader } from "../formats/SnapshotReader.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import type { EntryCopy, PastStore, Scan } from "../ports/StateStore.ts"
import type { RangeCopy } from "../RangeCopy.ts"
import type { Checked } from "../requests/Checks.ts"
import type { Page } from "../requests/Page.ts"
import { checkpointWith, checkRunning, readSnapshot, runCopyStep } from "./Backup.ts"
import type { Share } from "./Share.ts"
import { withTime } from "./TimeLeft.ts"

/** Reads one page, with the index that was applied then. */
export type ReadPage = (
  page: Page,
  at: Revision | null
) => Effect.Effect<{ readonly result: ListResult; readonly applied: LogIndex }, ReadError | Compacted>

/**
 * A range that fits on one page is read like a page. A larger one is copied from a checkpoint, so that neither writes
 * nor a cut of the history affect a slow reader. The past is read in pages, which a cut of the history can end.
 */
export const copyPages = Effect.fnUntraced(function*(
  node: RaftNode,
  page: Page,
  timeout: Checked<number>,
  at: Revision | null,
  readPage: ReadPage,
  share: Share | undefined
): Effect.fn.Return<RangeCopy, ReadError | Compacted, Scope.Scope> {
  if (timeout instanceof InvalidRequest) return yield* timeout
  const { clock } = node.state.parts
  const deadline = clock() + timeout
  // The page is not kept during the waits below.
  const first = yield* Effect.map(readPage(page, at), ({ applied, result }): RangeCopy | LogIndex => {
    const { revision } = result
    if (!result.more) return { revision, entries: Stream.fromArray(result.entries) }
    return at === null ? applied : { revision, entries: pagesFrom(page, result, at, readPage) }
  })
  if (typeof first !== "number") return first
  if (share !== undefined) yield* share.holdCopy(deadline - clock())
  yield* checkpointWith(node, first, deadline - clock())
  const scan = scanAfter(page)
  const { past } = node.stateStore
  const copy = past === undefined ? yield* copyFromSnapshot(node, scan) : yield* copyFromStore(node, past, scan)
  return { ...copy, entries: Stream.map(copy.entries, (entry) => withTime(node, entry)) }
})

const pagesFrom = (
  page: Page,
  first: ListResult,
  at: Revision,
  readPage: ReadPage
): Stream.Stream<Entry, ReadError | Compacted> =>
  Stream.paginate(first, (result: ListResult) => {
    const after = result.entries.at(-1)?.key
    const next = result.more && after !== undefined
      ? Effect.map(readPage({ ...page, after }, at), (read) => Option.some(read.result))
      : Effect.succeed(Option.none<ListResult>())
    return Effect.map(next, (following) => [result.entries, following] as const)
  })

/** The scan without the keys up to `after`. */
const scanAfter = ({ after, scan }: Page): Scan => {
  if (after === null) return scan
  if (scan.reverse) return scan.to === null || compareKeys(after, scan.to) < 0 ? { ...scan, to: after } : scan
  // The lowest key after this one.
  const next = `${after}\0`
  return scan.from === null || compareKeys(next, scan.from) > 0 ? { ...scan, from: next } : scan
}

const noCheckpoint = (): StorageFailed => new StorageFailed({ message: "there is no checkpoint to copy" })

const copyFromStore = Effect.fnUntraced(function*(
  node: RaftNode,
  past: PastStore,
  scan: Scan
): Effect.fn.Return<RangeCopy, ReadError, Scope.Scope> {
  const copy = yield* runCopyStep(node, past.copy(scan))
  if (copy === null) return yield* noCheckpoint()
  return { revision: copy.revision, entries: streamEntries(node, copy) }
})

const streamEntries = (node: RaftNode, copy: EntryCopy): Stream.Stream<Entry, ReadError> =>
  Stream.paginate(null, () =>
    Effect.gen(function*() {
      yield* checkRunning(node)
      const entries = yield* runCopyStep(node, copy.next)
      return [entries ?? [], entries === null ? Option.none<null>() : Option.some(null)] as const
    }))

/** A store of the first release cannot copy a range, but it can copy the whole state. */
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
  let found: Array<Entry> = []
  const reader = new SnapshotReader({
    header: () => undefined,
    row: (row) => {
      if (row._tag === "Entry" && isWithin(scan, row.entry)) {
        found.push(scan.keysOnly ? withoutValue(row.entry) : { ...row.entry, value: row.entry.value.slice() })
      }
    }
  })
  const entries = Stream.flattenIterable(Stream.map(readSnapshot(node, snapshot), (bytes) => {
    found = []
    reader.push(bytes)
    return found
  }))
  return { revision: snapshot.header.revision, entries }
})

const isWithin = ({ from, prefix, to }: Scan, { key }: Entry): boolean =>
  (from === null || compareKeys(key, from) >= 0) && (to === null || compareKeys(key, to) < 0) &&
  (prefix === null || key.startsWith(prefix))

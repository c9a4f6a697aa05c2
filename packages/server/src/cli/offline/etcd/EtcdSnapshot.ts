/** Reads a snapshot of etcd twice: first to check everything, and then as a backup of distkv. */
import { emptyMembership, type LogIndex, type Revision, SnapshotWriter, type Term } from "@distkv/core"
import { Effect, type Scope } from "effect"
import { open, stat } from "node:fs/promises"
import { type CommandFailed, failed } from "../../ExitStatus.ts"
import { errorMessage, onFiles } from "../directories.ts"
import { UnusableFile } from "./BoltFile.ts"
import { type EtcdFile, inspectEtcdFile } from "./EtcdFile.ts"
import { defaultIndexBytes, findFlaw, findKeys, type KeyPart, readEntry } from "./EtcdKeys.ts"

export interface EtcdSnapshot extends Pick<EtcdFile, "users" | "roles" | "hasBothPages"> {
  readonly revision: number
  /** The keys that are left out because they have a lease. */
  readonly leased: number
  /** The next piece of a backup with all other keys; null after the last one. */
  readonly next: Effect.Effect<Uint8Array | null, CommandFailed>
}

export interface EtcdSnapshotOptions {
  readonly skipHashCheck: boolean
  /** Called for each key that cannot be taken, in key order. */
  readonly refuse: (key: Buffer, reason: string) => Effect.Effect<void>
  readonly indexBytes?: number
}

/** Fails if the file is unusable, or if one of its keys cannot be taken. */
export const openEtcdSnapshot = Effect.fnUntraced(function*(
  path: string,
  { indexBytes = defaultIndexBytes, refuse, skipHashCheck }: EtcdSnapshotOptions
): Effect.fn.Return<EtcdSnapshot, CommandFailed, Scope.Scope> {
  const file = yield* runSteps(path, inspectEtcdFile(yield* openFile(path), skipHashCheck))
  const counts = { keys: 0, leased: 0, refused: 0 }
  let revision = Math.max(1, file.compacted)
  let whole: KeyPart | null = null
  for (let from: string | null = ""; from !== null;) {
    const part: KeyPart = yield* runSteps(path, findKeys(file.bolt, file.records, from, indexBytes))
    for (const name of part.keys) {
      const record = part.records.get(name)!
      const key = Buffer.from(name, "latin1")
      const flaw = record.isLeased ? null : findFlaw(key, record)
      counts[record.isLeased ? "leased" : flaw === null ? "keys" : "refused"]++
      if (flaw !== null) yield* refuse(key, flaw)
    }
    revision = Math.max(revision, part.revision)
    if (from === "" && part.next === null) whole = part
    from = part.next
  }
  if (counts.refused > 0) {
    return yield* failed(
      `${path} has ${counts.refused} ${counts.refused === 1 ? "key" : "keys"} that distkv cannot store, as listed. ` +
        "Nothing was written. Delete or change them in etcd, and save another snapshot"
    )
  }
  const pieces = convert(file, whole, indexBytes, counts.keys, revision as Revision)
  const next = Effect.gen(function*() {
    while (true) {
      const { done, value } = yield* runStep(path, pieces)
      if (done === true || value !== undefined) return value ?? null
    }
  })
  const { hasBothPages, roles, users } = file
  return { revision, leased: counts.leased, users, roles, hasBothPages, next }
})

const openFile = Effect.fnUntraced(function*(path: string): Effect.fn.Return<number, CommandFailed, Scope.Scope> {
  const unread = `${path} cannot be read`
  // Opening a pipe would wait for its writer.
  const found = yield* onFiles(unread, () => stat(path))
  if (!found.isFile()) {
    const kind = found.isDirectory() ? "a directory" : "a pipe or a device, which cannot be read twice"
    return yield* failed(`${path} is ${kind}: give the file that etcdctl snapshot save has written`)
  }
  const handle = yield* Effect.acquireRelease(
    onFiles(unread, () => open(path, "r")),
    (opened) => Effect.promise(() => opened.close())
  )
  return handle.fd
})

/** Signals are handled before each step. */
const runStep = <Y, A>(path: string, steps: Iterator<Y, A>): Effect.Effect<IteratorResult<Y, A>, CommandFailed> =>
  Effect.andThen(
    Effect.yieldNow,
    Effect.try({
      try: () => steps.next(),
      catch: (cause) =>
        failed(`${path} ${cause instanceof UnusableFile ? "" : "cannot be read: "}${errorMessage(cause)}`)
    })
  )

const runSteps = Effect.fnUntraced(function*<A>(
  path: string,
  steps: Iterator<void, A>
): Effect.fn.Return<A, CommandFailed> {
  while (true) {
    const step = yield* runStep(path, steps)
    if (step.done === true) return step.value
  }
})

/** Yields the pieces of the backup, and nothing at other pauses. `whole` has all keys, if they fit into one part. */
function* convert(
  { bolt, records }: EtcdFile,
  whole: KeyPart | null,
  indexBytes: number,
  keys: number,
  revision: Revision
): Generator<Uint8Array | void, void> {
  const pieces: Array<Uint8Array> = []
  const writer = new SnapshotWriter({
    clusterId: null,
    last: { term: 1 as Term, index: 1 as LogIndex },
    membership: emptyMembership,
    revision,
    compactRevision: revision,
    historyBytes: 0,
    historyCutBytes: 0,
    keys,
    digest: null
  }, (piece) => void pieces.push(piece))
  for (let from: string | null = ""; from !== null;) {
    const part: KeyPart = whole ?? (yield* findKeys(bolt, records, from, indexBytes))
    for (const name of part.keys) {
      const record = part.records.get(name)!
      if (!record.isLeased) writer.add({ _tag: "Entry", entry: readEntry(bolt, name, record) })
      yield* pieces.splice(0)
    }
    from = part.next
  }
  writer.end()
  yield* pieces
}

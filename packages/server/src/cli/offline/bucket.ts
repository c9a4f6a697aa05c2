/** `restore`, `verify` and `recover` for a continuous backup. The bucket's credentials come from the environment. */
import { fileSystem } from "@distkv/files/internal"
import { Effect, Exit, Pull, Scope, Stream } from "effect"
import { mkdtemp } from "node:fs/promises"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { openScratch } from "../../backup/Scratch.ts"
import { openBucket } from "../../bucket/openBucket.ts"
import { type CommandFailed, misused } from "../ExitStatus.ts"
import { noteLine, printJson, printLine, styled } from "../Output.ts"
import { checkWithoutData, onFiles, prepareCleanup } from "./directories.ts"
import { asFailure, createFirstNode, printRestored, type RestoreFlags } from "./restore.ts"

const connect = Effect.fnUntraced(function*(url: string) {
  const bucket = yield* Effect.mapError(openBucket({ url }), ({ message }) => misused(message))
  const backup = yield* Effect.promise(() => import("@distkv/backup/internal"))
  return { ...backup, chain: backup.openChain(bucket) }
})

const timeText = (at: number): string => new Date(at).toISOString()

export interface MomentFlags {
  /** Milliseconds since 1970. */
  readonly at: number | undefined
  readonly atRevision: number | undefined
}

export const restoreFromBucket = Effect.fnUntraced(function*(flags: RestoreFlags & MomentFlags) {
  const { at, atRevision, dataDir, file: url } = flags
  yield* checkWithoutData(dataDir)
  const { chain, restoreMoment } = yield* connect(url)
  const scratch = yield* Scope.fork(yield* Effect.scope)
  // The first piece is asked for once the directory is locked. The scratch store goes before the directory is complete.
  const begin = yield* Effect.cached(Scope.provide(
    Effect.gen(function*() {
      const restored = yield* restoreMoment(chain, { at, revision: atRevision }, yield* openScratch(dataDir))
      return { ...restored, pull: yield* Stream.toPull(Stream.rechunk(restored.pieces, 1)) }
    }),
    scratch
  ))
  const next: Effect.Effect<Uint8Array | null, CommandFailed> = Effect.flatMap(begin, ({ pull }) => pull).pipe(
    Effect.map(([piece]) => piece),
    Effect.onError(() => Scope.close(scratch, Exit.void)),
    Pull.catchDone(() => Effect.succeed(null)),
    Effect.mapError(asFailure)
  )
  const made = yield* createFirstNode(flags, next, yield* prepareCleanup(dataDir))
  const moment = yield* Effect.mapError(begin, asFailure)
  const time = moment.at === null ? null : timeText(moment.at)
  if (!flags.json) {
    yield* printLine(`replayed ${chain.bucket.url} up to revision ${moment.revision}${time ? `, as of ${time}` : ""}`)
  }
  yield* printRestored(flags, made, { atRevision: String(moment.revision), at: time })
  if (!flags.json) yield* noteLine("Give the new cluster another prefix for its backup: this one stays with the old.")
}, Effect.scoped)

interface UrlFlags {
  readonly url: string
  readonly json: boolean
}

const standings = {
  open: "is not sealed, so its cluster may be running",
  sealed: "is sealed",
  claimed: "has just been restored",
  dead: "was declared dead"
} as const

export const verifyBucket = Effect.fnUntraced(function*({ json, url: given }: UrlFlags) {
  const { chain, verifyChain } = yield* connect(given)
  const { url } = chain.bucket
  const checked = yield* Effect.result(verifyChain(chain))
  if (checked._tag === "Failure") {
    const { _tag, message } = checked.failure
    if (json && _tag === "ChainUnusable") yield* printJson({ url, sound: false, problems: [message] })
    return yield* asFailure(checked.failure)
  }
  const { clusterId, latest, oldest, records, snapshots, standing } = checked.success
  if (json) {
    const [from, to] = [oldest, latest].map(({ at, revision }) => ({ at: timeText(at), revision: String(revision) }))
    return yield* printJson({ url, sound: true, problems: [], clusterId, standing, records, snapshots, from, to })
  }
  yield* printLine(
    `the backup of cluster ${clusterId} ${standings[standing]}; records: ${records}, snapshots: ${snapshots}`
  )
  yield* printLine(
    `it keeps ${timeText(oldest.at)} to ${timeText(latest.at)}, revisions ${oldest.revision} to ${latest.revision}`
  )
  yield* printLine(`${styled("green", "sound")}: ${url}`)
})

export const declareBucketDead = Effect.fnUntraced(function*({ json, url: given }: UrlFlags) {
  const { chain, declareDead, findLatestTime } = yield* connect(given)
  const { url } = chain.bucket
  const tail = yield* Effect.mapError(declareDead(chain), asFailure)
  const { base, clusterId, moment, standing } = tail
  if (json) return yield* printJson({ url, oldClusterId: clusterId, standing, revision: String(moment.revision) })
  const outlook = base === null
    ? `It wrote no snapshot to ${url}, so empty replicas now start without data`
    : `Empty replicas now start from ${url}, as of ${timeText(findLatestTime(tail))}`
  yield* printLine(
    standing === "dead"
      ? `cluster ${clusterId} is declared dead. ${outlook}`
      : `nothing was changed: the backup of cluster ${clusterId} ${standings[standing]}`
  )
})

export const rewindBucket = Effect.fnUntraced(function*({ at, atRevision, json, url: given }: UrlFlags & MomentFlags) {
  const { chain, rewindChain } = yield* connect(given)
  const { url } = chain.bucket
  const folder = yield* Effect.acquireRelease(
    onFiles("no temporary folder can be made; set TMPDIR", () => mkdtemp(join(tmpdir(), "distkv-recover-"))),
    (path) =>
      Effect.catch(
        onFiles(`${path} cannot be removed`, () => fileSystem.rm(path, { recursive: true, force: true })),
        ({ message }) => Effect.logWarning(message)
      )
  )
  const { oldClusterId, revision, undoRevision, ...moment } = yield* Effect.mapError(
    rewindChain(chain, { at, revision: atRevision }, openScratch(folder)),
    asFailure
  )
  const time = moment.at === null ? null : timeText(moment.at)
  if (json) {
    const revisions = { revision: String(revision), undoRevision: String(undoRevision) }
    return yield* printJson({ url, oldClusterId, standing: "dead", ...revisions, at: time })
  }
  yield* printLine(
    `cluster ${oldClusterId} is declared dead. Replicas now start from ${url} with the data of revision ` +
      `${revision}${time === null ? "" : `, as of ${time}`}`
  )
  yield* noteLine(`To undo this, run the command with --at-revision ${undoRevision}.`)
}, Effect.scoped)

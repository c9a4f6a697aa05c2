/** Creates the first node of a new cluster from a backup. */
import { tokenJson } from "@distkv/client/internal"
import type { Address, NodeId } from "@distkv/core"
import { Offline } from "@distkv/core/internal"
import { LmdbStorage, replaceDirectory } from "@distkv/storage-lmdb"
import { keepOwner, leastReserveBytes } from "@distkv/storage-lmdb/internal"
import { Keys } from "@distkv/transport-ssh"
import { Effect, Layer } from "effect"
import { tokenTable } from "../commands/TokenCommands.ts"
import { type CommandFailed, failed } from "../ExitStatus.ts"
import { noteLine, printJson, printLine, shellWord } from "../Output.ts"
import { openBackup } from "./BackupFile.ts"
import { checkWithoutData } from "./directories.ts"
import { describeJobs, findJobs, pauseJobs } from "./restoredJobs.ts"
import { describeKeys, findRedisKeys, toRedisField } from "./restoredRedis.ts"

export interface RestoreFlags {
  readonly dataDir: string
  readonly nodeId: NodeId | undefined
  readonly raft: string
  readonly file: string
  readonly noTokens: boolean
  readonly pauseQueues?: boolean | undefined
  readonly keepTtls?: boolean | undefined
  readonly minRevision?: number | undefined
  readonly json: boolean
}

/** The first node of a new cluster. */
export interface FirstNode {
  readonly nodeId: NodeId
  readonly address: Address
  readonly raftPort: number | null
}

export const asFailure = (error: { readonly message: string }): CommandFailed => failed(error.message)

/** Fills an empty directory with a new cluster's first node and the entries of a snapshot. Its keys are in `home`. */
export const fillDirectory = Effect.fnUntraced(function*(
  directory: string,
  home: string,
  first: FirstNode,
  next: Effect.Effect<Uint8Array | null, CommandFailed>,
  options: Parameters<typeof Offline.beginFrom>[3] & Pick<RestoreFlags, "pauseQueues">
) {
  // New keys outlast a command that is killed, so they get the directory's owner at once.
  const { key } = yield* Effect.mapError(Effect.scoped(Effect.andThen(keepOwner(home), Keys.init(home))), asFailure)
  const { address, nodeId, raftPort } = first
  const incarnation = yield* Offline.drawIncarnation
  const clusterId = yield* Offline.drawClusterId
  const self = { id: nodeId, incarnation, publicKey: key.publicKey, address, http: null }
  const identity = { nodeId, incarnation, clusterId, founding: false, raftPort }
  const [[header, jobs], redis] = yield* Offline.beginFrom(identity, self, next, options)
    .pipe(
      Effect.zip(options.pauseQueues === true ? Effect.tap(findJobs, pauseJobs) : findJobs),
      Effect.zip(findRedisKeys),
      // The reserve with which the node will run is not known here.
      Effect.provide(Layer.fresh(LmdbStorage.layer({ directory, reserveBytes: leastReserveBytes }))),
      Effect.scoped,
      Effect.mapError((error) => {
        if (error._tag !== "MalformedSnapshot") return asFailure(error)
        return failed(`the backup ${error.isDamaged ? "is damaged" : "cannot be restored"}: ${error.message}`)
      })
    )
  return { header, clusterId, jobs, redis }
})

/** Creates the node in a directory without data. If that fails, only keys are left, and `cleanUp` runs. */
export const createFirstNode = Effect.fnUntraced(function*(
  { dataDir, keepTtls, minRevision, nodeId: given, noTokens, pauseQueues, raft }: RestoreFlags,
  next: Effect.Effect<Uint8Array | null, CommandFailed>,
  cleanUp: Effect.Effect<void> = Effect.void
) {
  const explain = ({ message }: { readonly message: string }): CommandFailed =>
    failed(
      /no space left|quota exceeded/iu.test(message)
        ? `there is no space left on the disk of ${dataDir}: make room for twice the data, and restore again`
        : message
    )
  const made = yield* replaceDirectory(dataDir).pipe(
    Effect.tapErrorTag("StorageFailed", () => cleanUp),
    Effect.mapError(explain)
  )
  // A node may have used the directory in the meantime.
  yield* checkWithoutData(dataDir)
  const nodeId = given ?? (yield* Offline.drawNodeId)
  const first = { nodeId, address: raft as Address, raftPort: null }
  const options = { dropTokens: noTokens, keepsTtls: keepTtls, minRevision, pauseQueues }
  const filled = yield* fillDirectory(made.directory, dataDir, first, next, options).pipe(
    Effect.onError(() => cleanUp),
    Effect.mapError(explain)
  )
  yield* made.putInPlace
  return { ...filled, nodeId }
})

/** Empty replicas that start first may found an empty cluster without the restored node. */
export const noteStartSteps = ({ dataDir, raft }: RestoreFlags, moreFlags = ""): Effect.Effect<void> =>
  Effect.forEach(
    [
      "Start this node first, and then the others with empty directories. Replicas need only their usual settings:",
      `  distkv start --data-dir ${shellWord(dataDir)} --secret-file FILE --peers HOST:PORT${moreFlags}`,
      `In a cluster made by hand, start this node with --raft ${raft}, and the others with --join ${raft}.`
    ],
    noteLine,
    { discard: true }
  )

const describeAging = ({ endedKeys, timedKeys }: Offline.Aging, { keepTtls }: RestoreFlags): string => {
  const keys = `${timedKeys} ${timedKeys === 1 ? "key" : "keys"} with a TTL`
  return endedKeys !== null
    ? `Of ${keys}, ${endedKeys} ended since the backup. For a rescue, --keep-ttls keeps them.`
    : `${keepTtls === true ? "With --keep-ttls" : "The backup does not record its time, so"} its age is not counted ` +
      `for ${keys}.`
}

/** `more` are further fields for `--json`. */
export const printRestored = Effect.fnUntraced(function*(
  flags: RestoreFlags,
  { clusterId, header, jobs, nodeId, redis }: Effect.Success<ReturnType<typeof createFirstNode>>,
  more: object = {}
) {
  const { dataDir, pauseQueues: paused = false } = flags
  const { pauseKeys, ...counts } = jobs
  const revision = header.newRevision
  const keys = header.keys - (header.leased ?? 0)
  const tokens = header.tokens.map(tokenJson)
  if (flags.json) {
    const listed = tokens.length === 0 ? {} : flags.noTokens ? { droppedTokens: tokens } : { tokens }
    const work = pauseKeys.size === 0 ? {} : { ...counts, paused }
    return yield* printJson({
      dataDir,
      nodeId,
      clusterId,
      keys,
      ...(header.aging.timedKeys > 0 && header.aging),
      ...toRedisField(redis),
      revision: String(revision),
      ...listed,
      ...work,
      ...more
    })
  }
  yield* printLine(`restored ${describeKeys(keys, redis)} as cluster ${clusterId}, revision ${revision}`)
  if (header.aging.timedKeys > 0) yield* printLine(describeAging(header.aging, flags))
  if (pauseKeys.size > 0) yield* printLine(describeJobs(jobs, paused))
  if (tokens.length > 0) {
    const heading = flags.noTokens
      ? "These tokens of the backup were dropped:"
      : "These tokens are valid, even if they were revoked after the backup (--no-tokens drops them):"
    yield* printLine(`${heading}\n${tokenTable(tokens)}`)
  }
  yield* noteStartSteps(flags)
})

export const restore = (flags: RestoreFlags) =>
  Effect.scoped(Effect.gen(function*() {
    yield* checkWithoutData(flags.dataDir)
    yield* printRestored(flags, yield* createFirstNode(flags, yield* openBackup(flags.file)))
  }))

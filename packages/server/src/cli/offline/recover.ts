/** Makes a new cluster of one node from its own data, after its old cluster has permanently lost its quorum. */
import type { Member } from "@distkv/core"
import { formatHostPort, Offline, splitHostPort } from "@distkv/core/internal"
import { LmdbStorage, replaceDirectory } from "@distkv/storage-lmdb"
import { Effect, Layer } from "effect"
import { connect } from "node:net"
import { failed } from "../ExitStatus.ts"
import { noteLine, printJson, printLine } from "../Output.ts"
import { checkExists } from "./directories.ts"
import { asFailure, fillDirectory } from "./restore.ts"
import { describeKeys, toRedisField } from "./restoredRedis.ts"

interface Flags {
  readonly dataDir: string
  readonly markFile: string | undefined
  readonly minRevision: number | undefined
  readonly json: boolean
}

/** The time in which a member must answer, in milliseconds. */
const probeTimeoutMs = 3000

const startSteps = "Start this node first, and then the others with empty directories. Replicas need only their " +
  "usual settings. One that returns with its old directory sets it aside once it finds this node among its peers, or " +
  "stops if it has writes that this node lacks."

/** True if an SSH server answers at a member's address. Then the old cluster may still be running. */
const isAlive = ({ address }: Member): Effect.Effect<boolean> =>
  Effect.callback<boolean>((resume) => {
    const at = splitHostPort(address)
    if (at === undefined || at.port === 0) return resume(Effect.succeed(false))
    const socket = connect({ host: at.host, port: at.port })
    const settle = (alive: boolean) => {
      socket.destroy()
      resume(Effect.succeed(alive))
    }
    socket.setTimeout(probeTimeoutMs, () => settle(false))
    socket.on("error", () => settle(false))
    socket.on("close", () => settle(false))
    socket.once("data", (bytes) => settle(bytes.subarray(0, 4).toString("latin1") === "SSH-"))
    return Effect.sync(() => socket.destroy())
  })

export const recover = (flags: Flags) =>
  Effect.scoped(Effect.gen(function*() {
    const { dataDir, markFile } = flags
    yield* checkExists(dataDir)
    const made = yield* Effect.mapError(replaceDirectory(dataDir), asFailure)
    const storage = LmdbStorage.layer({ directory: dataDir, markFile, lock: made.lock })
    const done = yield* Effect.gen(function*() {
      const { found } = yield* Offline.foundLog
      const { identity } = found
      if (identity === null || identity.clusterId === null) {
        return yield* failed(`${dataDir} does not belong to a cluster: there is nothing to recover`)
      }
      const { applied, keys, membership, next } = yield* Offline.remains
      const others = membership.members.filter(({ id }) => id !== identity.nodeId)
      const self = membership.members.find(({ id }) => id === identity.nodeId)
      const alive = yield* Effect.filter(others, isAlive, { concurrency: "unbounded" })
      if (alive.length > 0) {
        const names = alive.map(({ address, id }) => `${id} at ${address}`).join(", ")
        return yield* failed(
          `${names} still ${
            alive.length === 1 ? "responds" : "respond"
          }, so the old cluster may still be running, and there ` +
            "would be two. Stop every other node first, empty replicas too; or, if the old cluster has a quorum, " +
            "replace the lost members"
        )
      }
      const address = self?.address ??
        formatHostPort({ host: "127.0.0.1", port: identity.raftPort ?? 12000 }) as Member["address"]
      const first = { nodeId: identity.nodeId, address, raftPort: identity.raftPort }
      const { clusterId, header, redis } = yield* fillDirectory(
        made.directory,
        dataDir,
        first,
        Effect.mapError(next, asFailure),
        { minRevision: flags.minRevision, replaces: { clusterId: identity.clusterId, applied, membership } }
      )
      const ids = { oldClusterId: identity.clusterId, clusterId, nodeId: identity.nodeId }
      return { ...ids, applied, keys, redis, revision: header.newRevision, others }
    }).pipe(
      Effect.provide(Layer.fresh(storage)),
      Effect.mapError((error) => error._tag === "CommandFailed" ? error : failed(error.message))
    )
    const kept = yield* made.putInPlace
    if (flags.json) {
      return yield* printJson({
        dataDir,
        kept,
        nodeId: done.nodeId,
        clusterId: done.clusterId,
        oldClusterId: done.oldClusterId,
        applied: String(done.applied.index),
        keys: done.keys,
        ...toRedisField(done.redis),
        revision: String(done.revision)
      })
    }
    yield* printLine(
      `${done.nodeId} is now the only member of the new cluster ${done.clusterId}, ` +
        `with ${describeKeys(done.keys, done.redis)} at revision ` +
        `${done.revision}: everything in its log, up to entry ${done.applied.index}`
    )
    yield* noteLine(`The old data is kept in ${kept}.`)
    if (done.others.length > 0) {
      const names = done.others.map(({ id }) => id).join(", ")
      yield* noteLine(`Never start ${names} with the old directories again. ${startSteps}`)
    }
  }))

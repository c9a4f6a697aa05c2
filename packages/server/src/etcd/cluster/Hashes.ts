/**
 * A checksum of all entries at one revision, by which operators compare nodes. Each node reads its own state. Unlike
 * etcd's, it does not cover the history.
 */
import type { Entry } from "@distkv/core"
import type { Backend } from "@distkv/core/internal"
import { Effect, Stream } from "effect"
import { crc32 } from "node:zlib"
import { type Call, type Method, unary } from "../calls/Method.ts"
import { statuses } from "../calls/Status.ts"
import type { Received } from "../wire/MessageTypes.ts"

/** The lengths keep the end of a key apart from the start of its value. */
const addEntry = (sum: number, { createRevision, key, leaseId, modRevision, ttl, value, version }: Entry): number => {
  const head = `${createRevision} ${modRevision} ${version} ${leaseId} ${ttl ?? 0} ${key.length} ${value.length} ${key}`
  return value.length === 0 ? crc32(head, sum) : crc32(value, crc32(head, sum))
}

/** Not 0, so that an empty store has a hash too. */
const emptyHash = crc32("distkv")

const hashEntries = Effect.fnUntraced(function*(backend: Backend, atRevision: number | undefined, timeout: number) {
  const { entries, revision } = yield* backend.copy({ atRevision, consistency: "stale", timeout })
  let hash = emptyHash
  yield* Stream.runForEachArray(entries, (some) => {
    hash = some.reduce(addEntry, hash)
    return Effect.yieldNow
  })
  return { hash, revision }
})

const hashAll = ({ backend, node, timeout }: Call<"HashResponse">) =>
  Effect.map(
    hashEntries(backend, undefined, timeout),
    ({ hash, revision }) => ({ header: node.header(revision), hash })
  )

const hashAt = Effect.fnUntraced(function*(call: Call<"HashKVResponse">, request: Received<"HashKVRequest">) {
  const { backend, node, timeout } = call
  const at = request.revision > 0 ? request.revision : undefined
  const { revision: present } = yield* backend.kv.status
  const gone = backend.compactRevision()
  if (at !== undefined && at > present) return yield* Effect.fail(statuses.futureRevision)
  if (at !== undefined && at <= gone && at < present) return yield* Effect.fail(statuses.compacted)
  const { hash, revision } = yield* hashEntries(backend, at, timeout)
  return {
    header: node.header(at === undefined ? revision : present),
    hash,
    compact_revision: gone === 0 ? -1 : Math.min(gone + 1, present),
    hash_revision: revision
  }
})

export const hashMethods: ReadonlyArray<Method> = [
  unary({
    path: "/etcdserverpb.Maintenance/Hash",
    json: ["/maintenance/hash"],
    request: "Empty",
    response: "HashResponse",
    role: "admin",
    pool: "lists",
    need: () => "status",
    serve: (call) => call.fork(hashAll(call))
  }),
  unary({
    path: "/etcdserverpb.Maintenance/HashKV",
    json: ["/maintenance/hashkv"],
    request: "HashKVRequest",
    response: "HashKVResponse",
    role: "admin",
    pool: "lists",
    need: () => "status",
    serve: (call, request) => call.fork(hashAt(call, request))
  })
]

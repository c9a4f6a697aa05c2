/** The laws of the service, with each call that a backend has going through the backend. */
import { distKvLaws } from "@distkv/simulator"
import { describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { DistKv, DistKvLayer, type LeaseId, LeaseNotFound, type ReadEntry } from "../../src/index.ts"
import { type Backend, backendFor, type Cancel, type Done } from "../../src/internal.ts"
import { findOpenPart, unlessOpen } from "../../src/requests/slips/OpenEnds.ts"

type Service = DistKv["Service"]

/** The caller casts the result to that of the service's call. */
const call = <A>(begin: (done: Done<A, unknown>) => Cancel): Effect.Effect<A, unknown> =>
  Effect.callback<A, unknown>((resume) => {
    const cancel = begin(resume)
    return Effect.sync(() => cancel?.())
  })

/**
 * Only an admin may compact or take a snapshot, so these calls go to the node. A client refuses a txn with a missing
 * bound or condition before it sends it. The backend cannot, because etcd's protocol has open ranges.
 */
const asService = (backend: Backend, node: Service): Service => ({
  ...backend.kv,
  get: ((key, options) =>
    Effect.map(
      call<ReadEntry>((done) => backend.get(key, options, done)),
      (entry) => ({ ...entry, value: entry.value.slice() })
    )) as Service["get"],
  set: ((key, value, options) => call((done) => backend.set(key, value, options, done))) as Service["set"],
  delete: ((key, options) => call((done) => backend.delete(key, options, done))) as Service["delete"],
  txn:
    ((txn, options) =>
      unlessOpen(findOpenPart(txn), call<unknown>((done) => backend.txn(txn, options, done)))) as Service["txn"],
  entries: (options = {}) => Stream.unwrap(Effect.map(backend.copy(options), ({ entries }) => entries)),
  watch: backend.watch,
  status: backend.status,
  leases: {
    ...backend.kv.leases,
    keepAlive: (id, options) =>
      Effect.flatMap(
        backend.keepAlive([id as LeaseId], options),
        ([ttl = null]) => ttl === null ? new LeaseNotFound({ lease: id as LeaseId }) : Effect.succeed({ ttl })
      )
  },
  compact: node.compact,
  snapshot: node.snapshot
})

const backends: Record<string, (kv: Service) => Backend> = {
  "a node": (kv) => backendFor(kv, Effect.runFork),
  "a writer": (kv) => backendFor(kv, Effect.runFork).restrict({ name: "w", role: "write", prefixes: [] }, "SHA256:w")!,
  "a wrapped service": (kv) => backendFor({ ...kv }, Effect.runFork)
}

/** A wrapped service copies a range from the history, so its copies do not survive a compaction. */
const slowCopy = "all entries of a range are read at one revision, however slowly"

describe.concurrent.each(Object.entries(backends))("the backend of %s", (kind, make) => {
  for (const { check, name } of distKvLaws) {
    if (kind === "a wrapped service" && name === slowCopy) continue
    it.live(name, () => DistKv.use((kv) => check(asService(make(kv), kv))).pipe(Effect.provide(DistKvLayer.memory)))
  }
})

/**
 * A service as a user would write it: a process that embeds nodes or an etcd client, and calls them. `check` copies
 * this file into older checkouts (see `Programs.ts`).
 */
import { DistKv, DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport } from "@distkv/core"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { SshTransport } from "@distkv/transport-ssh"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Cause, Context, Effect, Layer, Queue } from "effect"
import type { Level } from "../Contender.ts"
import { call, fill, type Store } from "../load/Callers.ts"
import type { Assignment, NodeReport, ServiceReply, ServiceRequest } from "./Protocol.ts"

type Kv = DistKv["Service"]

interface Service {
  readonly report: Effect.Effect<NodeReport, unknown>
  /** The target of the calls: the leader, if the process has several nodes. */
  readonly store: Effect.Effect<Store, unknown>
}

const readReport = (kv: Kv): Effect.Effect<NodeReport, unknown> =>
  Effect.map(kv.status, ({ address, leader, members, nodeId, ready }) => ({
    address,
    leads: leader === nodeId,
    leader,
    voters: members.filter(({ standing }) => standing === "voter").length,
    ready: ready.leader && ready.applied && ready.storage && ready.open
  }))

/** Extra processor time for each write, with which `check --prove` slows one side down. */
const burnMicros = Number(process.env["BENCH_BURN_MICROS"] ?? "0")

const burn = () => {
  const until = performance.now() + burnMicros / 1000
  while (performance.now() < until);
}

const makeStore = (kv: Kv): Store => ({
  set: burnMicros === 0
    ? (key, value) => kv.set(key, value)
    : (key, value) => Effect.andThen(Effect.sync(burn), kv.set(key, value)),
  get: (key, consistency) => kv.get(key, { consistency }),
  lock: (name) => kv.withLock(name)(Effect.void)
})

const makeService = (nodes: ReadonlyArray<Kv>): Service => {
  const first = nodes[0]
  if (first === undefined) throw new Error("a process without a node")
  const leading = Effect.map(
    Effect.forEach(nodes, readReport),
    (reports) => nodes[reports.findIndex(({ leads }) => leads)] ?? first
  )
  return {
    report: Effect.gen(function*() {
      const reports = yield* Effect.forEach(nodes, readReport)
      const own = reports.find(({ leads }) => leads) ?? (yield* readReport(first))
      return { ...own, ready: reports.every(({ ready }) => ready) }
    }),
    store: Effect.map(leading, makeStore)
  }
}

/** Three nodes in this process; every message between them goes through the codec. */
const threeInMemory = Effect.gen(function*() {
  const network = yield* Layer.build(MemoryTransport.network)
  const build = Effect.fnUntraced(function*(nodeId: string, join: string | null) {
    const ports = Layer.mergeAll(MemoryTransport.layer(), MemoryLogStore.layer, MemoryStateStore.layer)
    const start = join === null ? "bootstrap" : { join: [join] }
    // The same limit as in `DistKvLayer.memory`, since the history is on the heap.
    const limits = { historyRevisions: 100_000 }
    // `check` pauses the process repeatedly. With the default timeout, the leader would step down.
    const timing = { electionTimeout: 5000, heartbeat: 100 }
    const node = Layer.fresh(DistKvLayer({ nodeId, start, limits, ...timing }))
    const context = yield* Layer.build(Layer.fresh(Layer.provide(node, ports))).pipe(Effect.provideContext(network))
    return Context.get(context, DistKv)
  })
  const first = yield* build("n1", null)
  const { address } = yield* first.status
  return makeService([first, yield* build("n2", address), yield* build("n3", address)])
})

const oneOnDisk = ({ directory, join, nodeId }: Extract<Assignment, { kind: "node" }>) =>
  Effect.gen(function*() {
    const ports = Layer.mergeAll(LmdbStorage.layer({ directory }), SshTransport.layer({ dataDir: directory }))
    const node = DistKvLayer({ nodeId, start: join === null ? "bootstrap" : { join: [join] } })
    return makeService([Context.get(yield* Layer.build(Layer.provide(node, ports)), DistKv)])
  })

const etcdClient = ({ hosts }: Extract<Assignment, { kind: "etcd3" }>) =>
  Effect.promise(async (): Promise<Service> => {
    const { Etcd3 } = await import("etcd3")
    const client = new Etcd3({ hosts: [...hosts] })
    const get = async (key: string, consistency: Level["consistency"]) => {
      const asked = consistency === "stale" ? client.get(key).serializable(true) : client.get(key)
      if (await asked.buffer() === null) throw new Error(`no key ${key}`)
    }
    return {
      report: Effect.map(
        Effect.tryPromise(() => client.maintenance.status()),
        () => ({ address: "", leads: false, leader: "etcd", voters: 3, ready: true })
      ),
      store: Effect.succeed({
        set: (key, value) => Effect.tryPromise(() => client.put(key).value(Buffer.from(value.buffer)).exec()),
        get: (key, consistency) => Effect.tryPromise(() => get(key, consistency))
      })
    }
  })

const answer = Effect.fnUntraced(function*(service: Service, message: ServiceRequest) {
  switch (message.ask) {
    case "status":
      return { answer: "status", report: yield* service.report } satisfies ServiceReply
    case "fill":
      yield* fill(yield* service.store, message.keys, message.valueBytes, message.from)
      return { answer: "filled" } satisfies ServiceReply
    case "load":
      return {
        answer: "load",
        result: yield* call(yield* service.store, message.level, message.ms)
      } satisfies ServiceReply
  }
})

const assignment = JSON.parse(process.argv[2] ?? "null") as Assignment
const requests = Effect.runSync(Queue.unbounded<ServiceRequest>())
process.on("message", (message: ServiceRequest) => Queue.offerUnsafe(requests, message))
process.once("disconnect", () => process.exit())

const begin = () => {
  switch (assignment.kind) {
    case "memory":
      return threeInMemory
    case "node":
      return oneOnDisk(assignment)
    case "etcd3":
      return etcdClient(assignment)
  }
}

const program = Effect.gen(function*() {
  const service = yield* begin()
  while (true) {
    const reply = yield* Effect.catchCause(
      answer(service, yield* Queue.take(requests)),
      (cause) => Effect.succeed<ServiceReply>({ answer: "failed", message: Cause.pretty(cause) })
    )
    process.send?.(reply)
  }
})

NodeRuntime.runMain(Effect.scoped(program))

/** A service as a user would write it: a process that embeds a node or an etcd client, and calls it. */
import { DistKv, DistKvLayer } from "@distkv/core"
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
  readonly store: Store
}

const readReport = (kv: Kv): Effect.Effect<NodeReport, unknown> =>
  Effect.map(kv.status, ({ address, leader, members, nodeId, ready }) => ({
    address,
    leads: leader === nodeId,
    leader,
    voters: members.filter(({ standing }) => standing === "voter").length,
    ready: ready.leader && ready.applied && ready.storage && ready.open
  }))

const makeStore = (kv: Kv): Store => ({
  set: (key, value) => kv.set(key, value),
  get: (key, consistency) => kv.get(key, { consistency }),
  lock: (name) => kv.withLock(name)(Effect.void)
})

const oneOnDisk = ({ directory, join, nodeId }: Extract<Assignment, { kind: "node" }>) =>
  Effect.gen(function*() {
    const ports = Layer.mergeAll(LmdbStorage.layer({ directory }), SshTransport.layer({ dataDir: directory }))
    const node = DistKvLayer({ nodeId, start: join === null ? "bootstrap" : { join: [join] } })
    const kv = Context.get(yield* Layer.build(Layer.provide(node, ports)), DistKv)
    return { report: readReport(kv), store: makeStore(kv) }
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
      store: {
        set: (key, value) => Effect.tryPromise(() => client.put(key).value(Buffer.from(value.buffer)).exec()),
        get: (key, consistency) => Effect.tryPromise(() => get(key, consistency))
      }
    }
  })

const answer = Effect.fnUntraced(function*(service: Service, message: ServiceRequest) {
  switch (message.ask) {
    case "status":
      return { answer: "status", report: yield* service.report } satisfies ServiceReply
    case "fill":
      yield* fill(service.store, message.keys, message.valueBytes, message.from)
      return { answer: "filled" } satisfies ServiceReply
    case "load":
      return {
        answer: "load",
        result: yield* call(service.store, message.level, message.ms)
      } satisfies ServiceReply
  }
})

const assignment = JSON.parse(process.argv[2] ?? "null") as Assignment
const requests = Effect.runSync(Queue.unbounded<ServiceRequest>())
process.on("message", (message: ServiceRequest) => Queue.offerUnsafe(requests, message))
process.once("disconnect", () => process.exit())

const begin = () => {
  switch (assignment.kind) {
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

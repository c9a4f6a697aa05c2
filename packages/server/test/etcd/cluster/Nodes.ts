/** Three nodes in memory that speak etcd's protocol, whose links can be cut, and helpers that wait for a state. */
import { DistKvClient } from "@distkv/client"
import { DistKv, DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport, type NodeId } from "@distkv/core"
import type { AccessRole, SettingsInput } from "@distkv/core"
import { Context, Effect, Layer, Logger, Redacted, Schedule, type Scope } from "effect"
import { HttpServer } from "../../../src/HttpServer.ts"
import { operator } from "../../access/Guarded.ts"
import { type Client, connect, type Etcd } from "../Etcd.ts"

/** Looks again until the result passes the test, for at most 30 seconds. */
export const until = <A, E>(look: Effect.Effect<A, E>, test: (found: A) => boolean): Effect.Effect<A, E> =>
  Effect.repeat(look, { until: test, schedule: Schedule.spaced("10 millis") }).pipe(
    Effect.timeoutOrElse({ duration: "30 seconds", orElse: () => Effect.die(`never true: ${String(test)}`) })
  )

/** A client with a new token. */
export const connectAs = Effect.fnUntraced(function*(
  { port, url }: Etcd,
  name: string,
  role: AccessRole,
  ...prefixes: ReadonlyArray<string>
): Effect.fn.Return<Client, unknown, Scope.Scope> {
  const { tokens } = yield* DistKvClient.make({ endpoints: [url], token: operator })
  const { token } = yield* tokens.create({ name, role, prefixes })
  return yield* connect(port, { token: Redacted.value(token) })
})

/** One node in memory with these settings. */
export const aloneWith = (settings: SettingsInput): Layer.Layer<DistKv, unknown> =>
  DistKvLayer({ start: "bootstrap", ...settings }).pipe(
    Layer.provide([MemoryTransport.layerAlone, MemoryLogStore.layer, MemoryStateStore.layer])
  )

export interface Node extends Etcd {
  readonly id: NodeId
}

export interface Nodes {
  readonly nodes: readonly [Node, Node, Node]
  /** Waits until these nodes agree on a leader among them. Returns it, and then the others. */
  readonly byRole: (among?: ReadonlyArray<Node>) => Effect.Effect<readonly [Node, Node, ...Array<Node>], unknown>
  readonly isolate: (node: Node) => void
  readonly heal: (node: Node) => void
}

const electionTimeoutMs = 500

const startNode = Effect.fnUntraced(function*(id: string, start: SettingsInput["start"]) {
  const settings = {
    nodeId: id,
    start,
    electionTimeout: electionTimeoutMs,
    heartbeat: 50,
    http: `http://${id}.test:80`
  }
  const context = yield* Layer.build(
    HttpServer.layerBound({ port: 0, drainTimeout: 0, etcd: { electionTimeoutMs } }).pipe(
      Layer.provideMerge(DistKvLayer(settings)),
      Layer.provide([MemoryTransport.layer({ address: `${id}.test:1` }), MemoryLogStore.layer, MemoryStateStore.layer]),
      Layer.fresh
    )
  )
  const [kv, server] = [Context.get(context, DistKv), Context.get(context, HttpServer)]
  const node: Node = {
    ...yield* connect(server.port),
    id: id as NodeId,
    kv,
    server,
    port: server.port,
    url: server.url
  }
  return node
})

export const onNodes = (
  body: (nodes: Nodes) => Generator<Effect.Effect<unknown, unknown, Scope.Scope>, void, never>
): Effect.Effect<void, unknown> =>
  Effect.scoped(Effect.gen(function*() {
    const wires = yield* MemoryTransport.MemoryNetwork
    const join = { join: ["a.test:1"] }
    const nodes = [
      yield* startNode("a", "bootstrap"),
      yield* startNode("b", join),
      yield* startNode("c", join)
    ] as const
    for (const { kv } of nodes) {
      yield* until(kv.members.list, (members) => members.filter(({ standing }) => standing === "voter").length === 3)
    }
    const byRole: Nodes["byRole"] = (among = nodes) =>
      Effect.forEach(among, ({ kv }) => Effect.map(kv.status, ({ leader }) => among.find(({ id }) => id === leader)))
        .pipe(
          (look) => until(look, (leaders) => leaders.every((one) => one !== undefined && one === leaders[0])),
          Effect.map(([leader]) => [leader!, ...among.filter((one) => one !== leader)] as [Node, Node])
        )
    const isolate = (node: Node) => nodes.forEach(({ id }) => id === node.id || wires.cut(node.id, id))
    const heal = (node: Node) => nodes.forEach(({ id }) => wires.heal(node.id, id))
    yield* Effect.gen(() => body({ nodes, byRole, isolate, heal }))
  })).pipe(Effect.provide([MemoryTransport.network, Logger.layer([])]))

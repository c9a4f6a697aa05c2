/**
 * The nodes of a demo and their addresses. The plan is made at the first run, and kept in the demo's directory.
 *
 * The nodes know each other by their SSH addresses, so these never change. HTTP addresses may differ between runs.
 */
import type { HostPort } from "@distkv/core"
import { formatHostPort, parseHostPort } from "@distkv/core/internal"
import { makeDirectory, readFileIfPresent, replaceFile } from "@distkv/files"
import { Effect, Schema } from "effect"
import * as path from "node:path"
import { choosePorts, drawPorts, isFree } from "../../plan/FreePorts.ts"
import { type CommandFailed, failed, misused } from "../ExitStatus.ts"

const PlannedNode = Schema.Struct({ id: Schema.String, raft: Schema.String, http: Schema.String })
export type PlannedNode = typeof PlannedNode.Type

const Plan = Schema.Struct({ formatVersion: Schema.Literal(1), nodes: Schema.NonEmptyArray(PlannedNode) })
export type Plan = typeof Plan.Type

export interface PlanOptions {
  readonly dir: string
  /** The number of nodes. Default: as in the last run, or 3. */
  readonly nodes: number | undefined
  /** The first node's HTTP address, if it was given. */
  readonly http: HostPort | undefined
  /** The first node's SSH address, if it was given. Nodes of an earlier run keep their addresses. */
  readonly raft?: HostPort | undefined
}

const host = "127.0.0.1"
const firstHttp: HostPort = { host, port: 11000 }
const firstRaft: HostPort = { host, port: 12000 }
const maxNodes = 9

const planPath = (dir: string): string => path.join(dir, "demo.json")

/** The data directory of a node. */
export const dataDirPath = (dir: string, id: string): string => path.join(dir, id)

/** The log file of a node. */
export const logFilePath = (dir: string, id: string): string => path.join(dir, `${id}.log`)

const attempt = <A>(what: string, run: () => Promise<A>): Effect.Effect<A, CommandFailed> =>
  Effect.tryPromise({
    try: run,
    catch: (cause) => failed(`cannot ${what}: ${cause instanceof Error ? cause.message : String(cause)}`)
  })

const read = Effect.fnUntraced(function*(dir: string): Effect.fn.Return<Plan | undefined, CommandFailed> {
  const file = planPath(dir)
  const content = yield* attempt(`read ${file}`, () => readFileIfPresent(file))
  if (content === null) return undefined
  return yield* Effect.mapError(
    Schema.decodeEffect(Schema.fromJsonString(Plan))(content.toString("utf8")),
    () => failed(`${file} is not a valid demo file; choose another --dir, or remove ${dir} to start over`)
  )
})

const write = (dir: string, plan: Plan): Effect.Effect<void, CommandFailed> =>
  attempt(`write ${planPath(dir)}`, async () => {
    await makeDirectory(dir, 0o777)
    await replaceFile(planPath(dir), `${JSON.stringify(plan, null, 2)}\n`)
  })

const noPorts = (on: string) => failed(`${on} has no free ports`)

/** The SSH addresses of `count` new nodes after the first `from`: the given ones, or free ones. */
const newRafts = Effect.fnUntraced(function*(
  from: number,
  count: number,
  first: HostPort | undefined
): Effect.fn.Return<ReadonlyArray<HostPort>, CommandFailed> {
  const start = first ?? firstRaft
  const wanted = { host: start.host, port: start.port + from }
  const ports = first?.port === 0 ? yield* drawPorts(first.host, count) : yield* choosePorts(wanted, count)
  if (ports === undefined) return yield* noPorts(start.host)
  if (first !== undefined && first.port !== 0 && ports[0] !== wanted.port) {
    const last = formatHostPort({ host: first.host, port: wanted.port + count - 1 })
    return yield* failed(
      `the ports ${formatHostPort(wanted)} to ${last} are not all free on this machine; choose another --raft`
    )
  }
  return ports.map((port) => ({ host: start.host, port }))
})

/** The addresses of `count` more nodes, with consecutive ports from the demo's first port on. */
const newNodes = Effect.fnUntraced(function*(
  from: number,
  count: number,
  raft: HostPort | undefined
): Effect.fn.Return<ReadonlyArray<PlannedNode>, CommandFailed> {
  const https = yield* choosePorts({ host, port: firstHttp.port + from }, count)
  if (https === undefined) return yield* noPorts(host)
  const rafts = yield* newRafts(from, count, raft)
  return https.map((port, i) => ({
    id: `n${from + i + 1}`,
    raft: formatHostPort(rafts[i]!),
    http: formatHostPort({ host, port })
  }))
})

/** Fails if an address that was given is not free. */
const assignHttp = Effect.fnUntraced(function*(
  nodes: ReadonlyArray<PlannedNode>,
  first: HostPort
): Effect.fn.Return<ReadonlyArray<PlannedNode>, CommandFailed> {
  if (first.port === 0) return yield* withFreeHttp(nodes, first.host, true)
  const moved = nodes.map((node, i) => ({ ...node, http: formatHostPort({ host: first.host, port: first.port + i }) }))
  for (const { http } of moved) {
    const address = parseHostPort(http)
    if (address === undefined) {
      return yield* misused(`--http leaves no valid port for the last node (${http}): choose a lower port`)
    }
    if (!(yield* isFree(address))) {
      return yield* failed(`${http} is in use, or not an address of this machine; choose another --http`)
    }
  }
  return moved
})

/** Replaces HTTP addresses that are in use, or all of them, by free ones. */
const withFreeHttp = Effect.fnUntraced(function*(
  nodes: ReadonlyArray<PlannedNode>,
  httpHost: string,
  all: boolean
): Effect.fn.Return<ReadonlyArray<PlannedNode>, CommandFailed> {
  const taken = yield* Effect.filter(
    nodes,
    (node) => all ? Effect.succeed(true) : Effect.map(isFree(parseHostPort(node.http)!), (free) => !free)
  )
  const ports = yield* drawPorts(httpHost, taken.length)
  if (ports === undefined) return yield* noPorts(httpHost)
  return nodes.map((node) => {
    const at = taken.indexOf(node)
    return at === -1 ? node : { ...node, http: formatHostPort({ host: httpHost, port: ports[at]! }) }
  })
})

const checkRaftPorts = Effect.fnUntraced(function*(plan: Plan): Effect.fn.Return<void, CommandFailed> {
  for (const { id, raft } of plan.nodes) {
    const address = parseHostPort(raft)
    if (address === undefined || !(yield* isFree(address))) {
      return yield* failed(`${raft}, the address of ${id}, is in use: is this demo already running?`)
    }
  }
})

/** The plan for this run. It is saved before any node starts. */
export const makePlan = Effect.fnUntraced(function*(options: PlanOptions): Effect.fn.Return<Plan, CommandFailed> {
  const kept = yield* read(options.dir)
  const count = options.nodes ?? kept?.nodes.length ?? 3
  if (count > maxNodes) return yield* misused(`--nodes must be at most ${maxNodes}`)
  if (kept !== undefined && count < kept.nodes.length) {
    return yield* misused(
      `${options.dir} already has ${kept.nodes.length} nodes; for a smaller demo, use another --dir`
    )
  }
  if (kept !== undefined) {
    const [{ raft }] = kept.nodes
    if (options.raft !== undefined && options.raft.port !== 0 && formatHostPort(options.raft) !== raft) {
      return yield* misused(
        `the nodes in ${options.dir} already use the addresses from ${raft} on; for another --raft, use another --dir`
      )
    }
    yield* checkRaftPorts(kept)
  }
  const before: ReadonlyArray<PlannedNode> = kept?.nodes ?? []
  const fresh = count === before.length ? [] : yield* newNodes(before.length, count - before.length, options.raft)
  const all = [...before, ...fresh]
  const [first, ...rest] = options.http === undefined
    ? yield* withFreeHttp(all, host, false)
    : yield* assignHttp(all, options.http)
  const plan: Plan = { formatVersion: 1, nodes: [first!, ...rest] }
  yield* write(options.dir, plan)
  return plan
})

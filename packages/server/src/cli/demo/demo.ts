/** `demo`: a whole cluster on this machine, with a process per node, real SSH and real storage. */
import { refusalText } from "@distkv/core/internal"
import { Keys } from "@distkv/transport-ssh"
import { Duration, Effect, Fiber } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import type { DemoFlags } from "../commands/NodeCommands.ts"
import { connect } from "../Connection.ts"
import { type CommandFailed, failed } from "../ExitStatus.ts"
import type { Ready } from "../node/ReadyFile.ts"
import { noteLine, printJson, printLine, shellWord, styled } from "../Output.ts"
import { untilStopped } from "../Signals.ts"
import { type DemoNode, launchNode } from "./DemoNode.ts"
import { dataDirPath, logFilePath, makePlan, type Plan, type PlannedNode } from "./DemoPlan.ts"

/** Short times are enough on loopback. */
const timing = ["--election-timeout", "300ms", "--heartbeat", "60ms"]

/** After this time, the demo reports a delay. */
const delayLimit = Duration.seconds(30)

/** Creates the nodes' keys, and lets new nodes and the others trust each other. Revoked keys stay revoked. */
const exchangeKeys = Effect.fnUntraced(function*(dir: string, plan: Plan) {
  const made = yield* Effect.forEach(
    plan.nodes,
    ({ id }) =>
      Effect.map(Keys.init(dataDirPath(dir, id), { comment: `demo-${id}` }), ({ key }) => ({ id, line: key.line }))
  )
  for (const node of plan.nodes) {
    for (const other of made) {
      if (other.id === node.id || !(isNew(dir, node) || isNew(dir, other))) continue
      yield* Keys.authorize(dataDirPath(dir, node.id), other.line)
    }
  }
})

/** The arguments that start a node of the demo. A user can restart a node with them by hand. */
const startFlags = (dir: string, node: PlannedNode): ReadonlyArray<string> => [
  "--data-dir",
  dataDirPath(dir, node.id),
  "--raft",
  node.raft,
  "--http",
  node.http,
  "--redis",
  "127.0.0.1:0",
  ...timing,
  "--etcd"
]

const isNew = (dir: string, { id }: { readonly id: string }): boolean =>
  !fs.existsSync(path.join(dataDirPath(dir, id), "identity.json"))

/** At the first run, the first node creates the cluster, and the others join it. */
const membershipFlags = (dir: string, plan: Plan, node: PlannedNode): ReadonlyArray<string> => {
  const [first] = plan.nodes
  if (node !== first) return ["--node-id", node.id, "--join", first.raft]
  return isNew(dir, node) ? ["--node-id", node.id, "--bootstrap"] : ["--node-id", node.id]
}

/** Waits until a node serves. Returns nothing if its cluster refuses it, which is reported. */
const awaitServing = Effect.fnUntraced(function*(
  flags: DemoFlags,
  node: DemoNode
): Effect.fn.Return<ReadonlyArray<Ready>, CommandFailed> {
  const reportDelay = Effect.sleep(delayLimit).pipe(
    Effect.andThen(noteLine(`${node.id} is not ready yet; its log is ${logFilePath(flags.dir, node.id)}`)),
    Effect.andThen(Effect.never)
  )
  const { refused, ...ready } = yield* Effect.raceFirst(node.settled, reportDelay)
  if (refused === undefined) return [ready]
  yield* noteLine(`${node.id} is not part of the cluster: ${refusalText[refused]}`)
  return []
})

/**
 * Waits until all new nodes are voters, so that the demo can lose a node. Nodes of an earlier run are left as they are,
 * since a user may have demoted them.
 */
const awaitVoters = Effect.fnUntraced(
  function*(dir: string, fresh: ReadonlyArray<PlannedNode>, nodes: ReadonlyArray<Ready>) {
    // The cluster may have tokens from an earlier run.
    const store = yield* connect({ urls: [nodes[0]!.http], dataDir: dataDirPath(dir, nodes[0]!.nodeId) })
    const allVote = store.cluster().pipe(
      Effect.map(({ members }) => fresh.every(({ id }) => members.some((member) => member.id === id && member.voter))),
      Effect.orElseSucceed(() => false)
    )
    while (!(yield* allVote)) yield* Effect.sleep(Duration.millis(50))
  },
  Effect.timeoutOrElse({
    duration: delayLimit,
    orElse: () => noteLine("some nodes are not voters yet; see distkv status")
  })
)

const program = (): string => {
  const local = path.join("node_modules", ".bin", "distkv")
  return fs.existsSync(local) ? `./${local}` : "distkv"
}

const exampleCommands = (nodes: ReadonlyArray<Ready>): ReadonlyArray<string> => {
  const distkv = program()
  // The commands avoid the first node, so that they still work after its suggested crash.
  const last = nodes.at(-1)!
  const writer = nodes.at(-2) ?? last
  const endpoint = (node: Ready) => node.http === "http://127.0.0.1:11000" ? "" : ` --endpoint ${node.http}`
  return [
    `${distkv} watch greeting${endpoint(last)}    # in another terminal: prints each change`,
    `${distkv} set greeting hello${endpoint(writer)}`,
    `${distkv} get greeting${endpoint(last)}`,
    `${distkv} status${endpoint(last)}`,
    `curl -X PUT --data-binary 'hello, world' ${writer.http}/v1/kv/greeting`,
    `curl ${last.http}/v1/kv/greeting`,
    `etcdctl --endpoints ${last.http} get greeting`,
    `redis-cli -u ${last.redis} incr visits`
  ]
}

/** Says what the suggested `kill -9` shows. Fewer than three nodes have no quorum without the first one. */
const describeCrash = (nodes: ReadonlyArray<Ready>): string =>
  nodes.length >= 3
    ? `Then crash ${nodes[0]!.nodeId}, to see that the other nodes keep the data and go on serving:`
    : `Then crash ${nodes[0]!.nodeId}, to see that the data is still there when you start it again:`

const printReady = Effect.fnUntraced(function*(flags: DemoFlags, nodes: ReadonlyArray<Ready>) {
  if (flags.json) return yield* printJson({ dir: flags.dir, nodes })
  for (const node of nodes) {
    yield* printLine(
      `${styled("bold", node.nodeId)}  http ${styled("cyan", node.http)}  raft ${node.raft}  pid ${node.pid}`
    )
  }
  // The first node is the one that the commands below kill.
  yield* printLine(`\nDashboard: ${styled("cyan", `${nodes.at(-1)!.http}/`)}`)
  yield* printLine("\nThe cluster is ready. In another terminal, try:\n")
  for (const line of exampleCommands(nodes)) yield* printLine(`  ${line}`)
  yield* printLine(`\n${describeCrash(nodes)}\n\n  kill -9 ${nodes[0]!.pid}`)
  yield* printLine(`\nAny node accepts any request. Logs are in ${flags.dir}/*.log.`)
  yield* printLine(`Ctrl-C stops all nodes. Their data stays in ${flags.dir} for the next run.`)
})

/** Reports a node that ended by itself. The others continue. */
const reportExit = (flags: DemoFlags, plan: Plan, node: DemoNode): Effect.Effect<void> =>
  Effect.flatMap(node.ended, (how) => {
    const planned = plan.nodes.find(({ id }) => id === node.id)!
    const again = startFlags(flags.dir, planned).map(shellWord).join(" ")
    const what = styled("yellow", `${node.id} ${how}`, process.stderr)
    return noteLine(
      `${what}; its log is ${logFilePath(flags.dir, node.id)}. To restart it, run:\n  ${program()} start ${again}`
    )
  })

const run = Effect.fnUntraced(function*(flags: DemoFlags) {
  const plan = yield* makePlan(flags)
  yield* Effect.mapError(exchangeKeys(flags.dir, plan), (error) => failed(error.message))
  const fresh = plan.nodes.filter((node) => isNew(flags.dir, node))
  if (!flags.json) yield* printLine(`Starting ${plan.nodes.length} nodes in ${flags.dir} …`)
  const nodes = yield* Effect.forEach(plan.nodes, (node) =>
    launchNode({
      id: node.id,
      logFile: logFilePath(flags.dir, node.id),
      flags: [...startFlags(flags.dir, node), ...membershipFlags(flags.dir, plan, node)]
    }))
  // The scope would stop them one by one, and the last ones would have no quorum to hand over leadership.
  yield* Effect.addFinalizer(() =>
    Effect.forEach(nodes, (node) => node.stop, { concurrency: "unbounded", discard: true })
  )
  const ready = (yield* Effect.forEach(nodes, (node) => awaitServing(flags, node), { concurrency: "unbounded" })).flat()
  if (ready.length === 0) {
    return yield* failed(
      `the cluster refuses every node in ${flags.dir}: choose another --dir, or remove ${flags.dir} to start over`
    )
  }
  const watching = yield* Effect.forkScoped(
    Effect.forEach(nodes, (node) => reportExit(flags, plan, node), { concurrency: "unbounded" })
  )
  yield* awaitVoters(flags.dir, fresh, ready)
  yield* printReady(flags, ready)
  yield* Fiber.join(watching)
  return yield* failed("every node has stopped")
}, Effect.scoped)

/** Runs the demo until it gets a stop signal. Then every node closes gracefully. */
export const demo = (flags: DemoFlags) => untilStopped(run(flags))

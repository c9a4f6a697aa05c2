/**
 * Simulates a stolen member key on real nodes over SSH: its holder sends malformed frames to all other nodes at once.
 * No process may exit, the term and the members must not change, and writes must continue.
 *
 * scenario: A10
 */
import { describeError, maximum, nowMicros, pidOf, start, until, Violation } from "@distkv/harness"
import { once } from "node:events"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { fileURLToPath } from "node:url"
import { audit } from "../audit/Audit.ts"
import { readFinalState } from "../audit/FinalState.ts"
import { gapsBetweenWrites, isWrite } from "../audit/Gaps.ts"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { Cluster } from "../cluster/Cluster.ts"
import { commonHelp, parsePositive, prepareRun, readOptions, type RunConfig } from "../run/Options.ts"
import { atLeast, atMost, conclude, info, percentile } from "../run/Report.ts"

const help = `npm run chaos -- hostile [options]: malformed frames over SSH from an authenticated member

  --frames N             default 100000
  --writes N             concurrent writes per second (default 100)
${commonHelp}`

const sender = fileURLToPath(new URL("../../../packages/transport-ssh/test/children/hostile.ts", import.meta.url))
const timeoutMs = 5000
/** The frames use terms up to 3. */
const firstTerm = 5

interface Counts {
  readonly frames: number
  readonly connections: number
  readonly ended: number
  readonly refused: number
  readonly failed: number
  readonly stayed: number
}

/** The parts of a node's status that the frames must not change. */
const describeNode = async (node: ChaosNode) => {
  const { body, status } = await node.request("GET", "/v1/cluster?timeout=5s")
  if (status !== 200) throw new Error(`${node.id} returned no status: ${status} ${body}`)
  const { leader, members, role, term } = JSON.parse(body) as {
    readonly leader: string
    readonly role: string
    readonly term: string
    readonly members: ReadonlyArray<{ id: string; voter: boolean; publicKey: string; address: string }>
  }
  return JSON.stringify({
    pid: node.process === null ? null : pidOf(node.process),
    leader,
    role,
    term,
    members: members.map(({ address, id, publicKey, voter }) => [id, voter, publicKey, address])
  })
}

/** Transfers leadership until the term is above those in the frames. */
const advanceTerm = (cluster: Cluster, nodes: ReadonlyArray<ChaosNode>): Promise<true> =>
  until("the term is high enough", 60_000, async () => {
    const leader = await cluster.leader()
    if (leader !== undefined && leader.term >= firstTerm && nodes.includes(leader.node)) return true
    await leader?.node.request("POST", "/v1/cluster/transfer", "{}")
    return undefined
  }, 200)

/** Sends frames to a node from the member's network address. */
const sendFrames = async (
  config: RunConfig,
  cluster: Cluster,
  member: ChaosNode,
  target: ChaosNode,
  frames: number
): Promise<Counts> => {
  const [host = "", port = ""] = cluster.network.raftAddress(target.index).split(":")
  const { directory } = member
  const task = JSON.stringify({ host, port: Number(port), directory, frames, seed: config.seed + target.index })
  const command = cluster.network.at(member.index, [process.execPath, sender, task])
  const child = start(command, join(config.directory, `hostile-${target.id}.log`))
  let counts: Counts = { frames: 0, connections: 0, ended: 0, refused: 0, failed: 0, stayed: 0 }
  let isOver = false
  child.on("message", (message: Counts & { readonly over?: boolean }) => {
    counts = message
    isOver = message.over === true
  })
  await once(child, "exit")
  if (!isOver) throw new Error(`the sender for ${target.id} exited early: see its log`)
  return counts
}

export const hostile = async (args: ReadonlyArray<string>): Promise<void> => {
  const options = { frames: { type: "string", default: "100000" }, writes: { type: "string", default: "100" } } as const
  const values = readOptions(args, options, help)
  if (values === undefined) return
  const frames = parsePositive(values.frames, "frames")
  const config = prepareRun({ ...values, nodes: "4" })
  const cluster = await Cluster.start(config)
  const [member, ...others] = [...cluster.nodes].reverse()
  if (member === undefined) throw new Error("the cluster has no nodes")
  await member.kill()
  await advanceTerm(cluster, others)
  const writesPerSecond = parsePositive(values.writes, "writes") / others.length
  for (const node of others) {
    node.send({ _tag: "Load", workload: { clients: 4, writesPerSecond, shared: 0.3, timeoutMs, seed: config.seed } })
  }
  await sleep(2000)
  const before = await Promise.all(others.map(describeNode))
  const began = nowMicros()
  const problems: Array<string> = []
  let counts: ReadonlyArray<Counts> = []
  try {
    counts = await Promise.all(
      others.map((node) => sendFrames(config, cluster, member, node, Math.ceil(frames / others.length)))
    )
    const after = await Promise.all(others.map(describeNode))
    after.forEach((status, i) => {
      if (status !== before[i]) problems.push(`a node's status changed to ${status}; before: ${before[i]}`)
    })
  } catch (error) {
    problems.push(describeError(error))
  }
  const ended = nowMicros()
  for (const { id } of others.filter((node) => !node.alive)) problems.push(`${id} exited`)
  try {
    // If a node has exited, waiting for it would only time out.
    if (problems.length > 0) throw new Violation("the audit was skipped")
    await Promise.all(others.map((node) => node.stopLoad()))
    await cluster.launch(member)
    await cluster.waitForVoters(60_000)
    problems.push(...audit(cluster.calls, await readFinalState(cluster), { settledWithinMs: timeoutMs + 4000 }))
  } catch (error) {
    problems.push(describeError(error))
  }
  if (problems.length > 0) config.keep()
  const sum = (of: (counts: Counts) => number): number => counts.reduce((total, one) => total + of(one), 0)
  const written = cluster.calls.filter((call) => isWrite(call) && call.called >= began)
  const gaps = gapsBetweenWrites(cluster.calls, began, ended)
  const sent = sum((one) => one.frames)
  conclude({
    command: "hostile",
    seed: config.seed,
    seconds: (ended - began) / 1e6,
    figures: [
      atLeast("frames", sent, frames, ""),
      atMost("connections that survived a malformed frame", sum(({ stayed }) => stayed), 0, ""),
      atMost(
        "connections that failed early",
        sum(({ failed }) => failed),
        sum(({ connections }) => connections) / 20,
        ""
      ),
      info("concurrent writes", written.length, ""),
      atMost("failed concurrent writes", written.filter(({ outcome }) => outcome._tag !== "Answered").length, 0, ""),
      info("gap between writes: p99", percentile(gaps, 99), "ms"),
      info("gap between writes: longest", maximum(gaps), "ms")
    ],
    counts: {
      "connections": sum(({ connections }) => connections),
      "frames that ended a connection": sum((one) => one.ended),
      "connections refused for their claimed identity": sum(({ refused }) => refused)
    },
    problems
  })
}

/**
 * Disk faults. Acknowledgements depend on the log. If a write to it fails, the node must exit with the reason, and must
 * not acknowledge the write. If the log hangs, the node must give up leadership.
 *
 * scenario: D01 D02 D03 D04 D12
 */
import { nowMicros, until, Violation } from "@distkv/harness"
import { readFileSync, statSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { fillDisk } from "./Disks.ts"
import { type Fault, type FaultContext, findLeader, pickNode, restartIfEnded, sleepRandomly } from "./Fault.ts"
import { type Calls, inject, type Injection } from "./Injection.ts"

const traced = ({ tracing }: FaultContext): number => tracing ? 1 : 0

/** Longer than any fault. The delayed call continues when the injection stops. */
const forever = "delay_enter=100s"

const fullDisk: Fault = {
  name: "a full disk",
  weight: ({ small }) => small === undefined ? 0 : 1,
  run: async (context) => {
    const { small } = context
    if (small === undefined) return
    context.log(`the disk of ${small.id} is full`)
    const empty = fillDisk(small.directory)
    await sleepRandomly(context)
    await sleep(1500)
    empty()
    await restartIfEnded(context, small)
  }
}

const slow = (calls: Calls, effect: string): Fault => ({
  name: `slow ${calls}`,
  weight: traced,
  keepsProcesses: true,
  effect,
  run: async (context) => {
    const victim = context.random.chance(0.5) ? await findLeader(context) : pickNode(context)
    const ms = Math.round(context.random.between(5, context.electionTimeoutMs))
    context.log(`${calls} of ${victim.id} take ${ms} ms longer`)
    const injection = await inject(victim, calls, `delay_enter=${ms}ms`)
    await sleepRandomly(context)
    await injection.stop()
    context.tally.add(effect, injection.hits())
    await restartIfEnded(context, victim)
  }
})

const failingSync: Fault = {
  name: "a failing sync",
  weight: traced,
  effect: "failed syncs",
  run: async (context) => {
    const victim = context.random.chance(0.5) ? await findLeader(context) : pickNode(context)
    context.log(`a sync of ${victim.id} fails`)
    const injection = await inject(victim, "syncs", "error=EIO:when=1")
    await until("a sync fails", 5000, () => injection.hits() > 0 || !victim.alive ? true : undefined).catch(() => false)
    await sleep(context.electionTimeoutMs)
    await injection.stop()
    context.tally.add("failed syncs", injection.hits())
    await restartIfEnded(context, victim)
  }
}

/** The node's output from the byte offset `from` on. */
const readOutputSince = (node: ChaosNode, from: number): string =>
  readFileSync(node.log).subarray(from).toString("utf8")

interface Failing {
  readonly node: ChaosNode
  readonly from: number
  readonly injection: Injection
}

const failLog = async (node: ChaosNode, error: string): Promise<Failing> => {
  const from = statSync(node.log).size
  return { node, from, injection: await inject(node, "log writes", `error=${error}`) }
}

/** Waits until a node exits after a failed write, and checks its message. The caller must restart it. */
const expectExit = async (context: FaultContext, { from, node, injection }: Failing): Promise<void> => {
  try {
    // A node that receives a snapshot writes no log until it has installed it.
    await until(`${node.id} writes to its log`, 120_000, () => injection.hits() > 0 || !node.alive || undefined)
    await until(`${node.id} exits after a failed log write`, 15_000, () => node.alive ? undefined : true)
  } finally {
    await injection.stop()
  }
  const output = readOutputSince(node, from)
  if (injection.hits() === 0) throw new Violation(`${node.id} exited although no log write failed`)
  if (!/a commit to the log failed: (EIO|ENOSPC)/.test(output)) {
    throw new Violation(`${node.id} did not report why it exited: ${output.slice(-500)}`)
  }
  context.tally.add("exits after a failed log write")
}

const errors = ["EIO", "ENOSPC"]

const failingLogWrite = (whose: "the leader" | "a follower"): Fault => ({
  name: `failing log writes of ${whose}`,
  weight: traced,
  effect: "exits after a failed log write",
  run: async (context) => {
    const leader = await findLeader(context)
    const followers = context.cluster.nodes.filter((node) => node.serves && node !== leader)
    const victim = whose === "the leader" || followers.length === 0 ? leader : context.random.pick(followers)
    const error = context.random.pick(errors)
    context.log(`log writes of ${victim.id} (${victim === leader ? "the leader" : "a follower"}) fail with ${error}`)
    await expectExit(context, await failLog(victim, error))
    context.tally.add(`nodes whose log writes failed with ${error}`)
    await context.cluster.launch(victim)
  }
})

/** No disk stores anything, so any acknowledgement shows that a failed write was counted. */
const failingLogWrites: Fault = {
  name: "failing log writes of all nodes",
  weight: traced,
  effect: "exits after a failed log write",
  run: async (context) => {
    const { nodes } = context.cluster
    context.log("log writes of all nodes fail with EIO")
    const failing = await Promise.all(nodes.filter((node) => node.serves).map((node) => failLog(node, "EIO")))
    const from = nowMicros()
    const acknowledged: Array<string> = []
    const unsubscribe = context.cluster.listen(({ called, input, outcome }) => {
      if (called < from || outcome._tag !== "Answered" || outcome.output._tag !== "Set") return
      acknowledged.push(`${JSON.stringify(input)} at revision ${outcome.output.revision}`)
    })
    const majority = until(
      "a majority exits after failed log writes",
      15_000,
      () => failing.filter(({ node }) => !node.alive).length > nodes.length / 2 ? true : undefined
    )
    await Promise.allSettled([majority])
    // The clients report their calls with a short delay.
    await sleep(500)
    unsubscribe()
    // The last node may have nothing to write, and then keeps running.
    const ends = failing.map((one) => one.injection.hits() > 0 ? expectExit(context, one) : one.injection.stop())
    await Promise.allSettled(ends)
    if (acknowledged.length > 0) {
      throw new Violation(`acknowledged, but stored on no disk: ${acknowledged.slice(0, 5).join("; ")}`)
    }
    await Promise.all([majority, ...ends])
    await Promise.all(nodes.filter((node) => !node.alive).map((node) => context.cluster.launch(node)))
  }
}

/** Nodes under these faults need this `commitTimeout`, because the default would outlast a round. */
export const commitTimeoutMs = 10_000
/** That time, plus a margin. */
const stuckWithinMs = 20_000

const hangingLog: Fault = {
  name: "a hanging log of the leader",
  weight: traced,
  effect: "leaders replaced because of a hanging disk",
  run: async (context) => {
    const { node: victim, term } = await context.cluster.waitForLeader(30_000)
    const untilExit = context.random.chance(0.25)
    context.log(`the log of ${victim.id}, the leader, hangs${untilExit ? " until the node exits" : ""}`)
    const from = statSync(victim.log).size
    const injection = await inject(victim, "log writes", forever)
    try {
      const limitMs = 20 * context.electionTimeoutMs + 2000
      await until(`another node replaces ${victim.id}, whose disk hangs`, limitMs, async () => {
        const leader = await context.cluster.leader()
        return leader !== undefined && leader.node !== victim && leader.term > term ? true : undefined
      })
      context.tally.add("leaders replaced because of a hanging disk")
      if (untilExit) {
        await until(
          `${victim.id} reports that its disk is stuck`,
          stuckWithinMs,
          () => readOutputSince(victim, from).includes("the disk is stuck") ? true : undefined
        )
        await injection.stop()
        // A process cannot exit while one of its threads waits for the disk.
        await until(`${victim.id} exits`, 10_000, () => victim.alive ? undefined : true)
        context.tally.add("exits because of a stuck disk")
      } else await sleepRandomly(context)
    } finally {
      await injection.stop()
    }
    await restartIfEnded(context, victim)
  }
}

export const diskFaults: ReadonlyArray<Fault> = [
  fullDisk,
  slow("syncs", "delayed syncs"),
  slow("log writes", "delayed log writes"),
  failingSync,
  failingLogWrite("the leader"),
  failingLogWrite("a follower"),
  failingLogWrites,
  hangingLog
]

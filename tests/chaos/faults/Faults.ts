/**
 * Faults of processes and of the network. Each undoes itself before it returns.
 *
 * scenario: K01 K02 P01 P03 P04 P08 P10 P14
 */
import { end } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { diskFaults } from "./DiskFaults.ts"
import { type Fault, type FaultContext, findLeader, kill, pickNode, sleepRandomly } from "./Fault.ts"
import { killAtInstall } from "./SnapshotFaults.ts"

/** Kills a node, and restarts it after a short while. */
const killAndRestart = async (context: FaultContext, victim: ChaosNode, isLeader: boolean): Promise<void> => {
  await kill(context, victim, isLeader)
  await sleep(context.random.between(0, 400))
  await context.cluster.launch(victim)
}

const killLeader: Fault = {
  name: "kill the leader",
  weight: () => 10,
  run: async (context) => killAndRestart(context, await findLeader(context), true)
}

const killAny: Fault = {
  name: "kill any node",
  weight: () => 4,
  run: async (context) => {
    const leader = await context.cluster.leader()
    const victim = pickNode(context)
    await killAndRestart(context, victim, victim === leader?.node)
  }
}

const killAtStart: Fault = {
  name: "kill a node while it starts",
  weight: () => 2,
  run: async (context) => {
    const victim = pickNode(context)
    const leader = await context.cluster.leader()
    await kill(context, victim, victim === leader?.node)
    for (let round = 0; round < 2; round++) {
      const { child } = context.cluster.spawn(victim)
      await sleep(context.random.between(20, 700))
      await end(child, "SIGKILL")
      context.tally.addKill(false)
    }
    await context.cluster.launch(victim)
  }
}

const killAll: Fault = {
  name: "kill all nodes at once",
  weight: () => 1,
  run: async (context) => {
    const leader = await context.cluster.leader()
    await Promise.all(context.cluster.nodes.map((node) => kill(context, node, node === leader?.node)))
    await Promise.all(context.random.shuffle(context.cluster.nodes).map((node) => context.cluster.launch(node)))
  }
}

const pause: Fault = {
  name: "pause a node",
  keepsProcesses: true,
  weight: () => 3,
  run: async (context) => {
    const victim = context.random.chance(0.6) ? await findLeader(context) : pickNode(context)
    context.log(`${victim.id} is paused`)
    victim.signal("SIGSTOP")
    await sleepRandomly(context)
    victim.signal("SIGCONT")
  }
}

/** The directed links that each kind of partition cuts. */
const shapes: Readonly<
  Record<string, (context: FaultContext) => Promise<ReadonlyArray<readonly [from: number, to: number]>>>
> = {
  "isolate the leader": async (context) => listLinks(context, (await findLeader(context)).index),
  "isolate any node": async (context) => listLinks(context, pickNode(context).index),
  "the leader receives nothing": async (context) => {
    const { index } = await findLeader(context)
    return listLinks(context, index).filter(([, to]) => to === index)
  },
  "the leader's messages are lost": async (context) => {
    const { index } = await findLeader(context)
    return listLinks(context, index).filter(([from]) => from === index)
  },
  "cut one link": async (context) => {
    const [a, b] = context.random.shuffle(context.cluster.nodes)
    return a === undefined || b === undefined ? [] : [[a.index, b.index], [b.index, a.index]]
  },
  "halves": async (context) => {
    const order = context.random.shuffle(context.cluster.nodes).map(({ index }) => index)
    const few = order.slice(0, Math.floor(order.length / 2))
    const many = order.slice(few.length)
    return few.flatMap((one) => many.flatMap((other) => [[one, other], [other, one]] as const))
  }
}

const listLinks = (context: FaultContext, center: number): ReadonlyArray<readonly [number, number]> =>
  context.cluster.nodes.filter(({ index }) => index !== center)
    .flatMap(({ index }) => [[center, index], [index, center]] as const)

const partition: Fault = {
  name: "partition",
  keepsProcesses: true,
  weight: () => 4,
  run: async (context) => {
    const name = context.random.pick(Object.keys(shapes))
    const pairs = await shapes[name]?.(context) ?? []
    context.tally.add(`partition: ${name}`)
    context.log(`partition: ${name}`)
    for (const [from, to] of pairs) context.cluster.network.silence(from, to)
    await sleepRandomly(context)
    if (context.mayKill && context.random.chance(0.3)) await killDuring(context)
    context.cluster.network.heal()
  }
}

/** Adds a kill to a fault in progress. */
const killDuring = async (context: FaultContext): Promise<void> => {
  const leader = await context.cluster.leader()
  const victim = context.random.chance(0.5) && leader !== undefined ? leader.node : pickNode(context)
  await killAndRestart(context, victim, victim === leader?.node)
}

const flap: Fault = {
  name: "flapping links",
  keepsProcesses: true,
  weight: () => 1,
  run: async (context) => {
    for (let round = 0; round < 6; round++) {
      const [a, b] = context.random.shuffle(context.cluster.nodes)
      if (a === undefined || b === undefined) return
      context.cluster.network.silence(a.index, b.index)
      if (context.random.chance(0.5)) context.cluster.network.silence(b.index, a.index)
      await sleep(context.electionTimeoutMs * context.random.between(0.3, 2))
      context.cluster.network.heal()
      await sleep(context.electionTimeoutMs * context.random.between(0.1, 1))
    }
  }
}

const reset: Fault = {
  name: "reset connections",
  keepsProcesses: true,
  weight: ({ cluster }) => cluster.network.reset === null ? 0 : 3,
  effect: "connections reset",
  run: async (context) => {
    const { reset } = context.cluster.network
    for (let round = 0; round < 10; round++) {
      const [a, b] = context.random.shuffle(context.cluster.nodes)
      if (a !== undefined && b !== undefined && reset !== null) {
        context.tally.add("connections reset", reset(a.index, b.index))
      }
      await sleep(context.random.between(0, 300))
    }
  }
}

export const faults: ReadonlyArray<Fault> = [
  killLeader,
  killAny,
  killAtStart,
  killAll,
  pause,
  partition,
  flap,
  reset,
  killAtInstall,
  ...diskFaults
]

/**
 * Draws a fault by weight. Half of the draws are among the faults that have not occurred yet, if there are any. Returns
 * undefined if none is supported.
 */
export const drawFault = (context: FaultContext, among: ReadonlyArray<Fault>): Fault | undefined => {
  const possible = among.filter((fault) => fault.weight(context) > 0)
  const fresh = possible.filter(({ name }) => context.tally.of(name) === 0)
  const drawn = fresh.length > 0 && context.random.chance(0.5) ? fresh : possible
  let left = context.random.next() * drawn.reduce((sum, fault) => sum + fault.weight(context), 0)
  return drawn.find((fault) => (left -= fault.weight(context)) < 0) ?? drawn.at(-1)
}

/** The definition of a fault, its context, and helpers for faults. */
import type { Prng } from "@distkv/simulator"
import { setTimeout as sleep } from "node:timers/promises"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import type { Cluster } from "../cluster/Cluster.ts"

/** Counts the injected faults and their observed effects. */
export class Tally {
  readonly counts = new Map<string, number>()
  kills = 0
  leaderKills = 0

  add(name: string, times = 1): void {
    if (times > 0) this.counts.set(name, this.of(name) + times)
  }

  of(name: string): number {
    return this.counts.get(name) ?? 0
  }

  addKill(isLeader: boolean): void {
    this.kills++
    if (isLeader) this.leaderKills++
  }
}

export interface FaultContext {
  readonly cluster: Cluster
  readonly random: Prng
  readonly tally: Tally
  readonly electionTimeoutMs: number
  /** The node with a small disk that can be filled, if any. */
  readonly small: ChaosNode | undefined
  readonly tracing: boolean
  /** True if the logs are so short that a node needs a snapshot after a brief outage. */
  readonly smallLogs: boolean
  /** False in rounds in which all processes must survive. */
  readonly mayKill: boolean
  readonly log: (text: string) => void
}

export interface Fault {
  readonly name: string
  /** The relative frequency; 0 if the fault is not supported. */
  readonly weight: (context: FaultContext) => number
  /** The reason for a weight of 0. Default: the machine does not support the fault. */
  readonly needs?: string
  /** The counter that shows an effect. Absent if `run` itself fails without one. */
  readonly effect?: string
  /** Set if the fault ends no process while `mayKill` is false. */
  readonly keepsProcesses?: true
  readonly run: (context: FaultContext) => Promise<void>
}

export const pickNode = (context: FaultContext): ChaosNode => {
  const running = context.cluster.nodes.filter((node) => node.serves)
  return context.random.pick(running.length > 0 ? running : context.cluster.nodes)
}

export const findLeader = async (context: FaultContext): Promise<ChaosNode> =>
  (await context.cluster.waitForLeader(30_000)).node

/** Sleeps for between half an election timeout and eight. */
export const sleepRandomly = ({ electionTimeoutMs, random }: FaultContext): Promise<void> =>
  sleep(electionTimeoutMs * random.between(0.5, 8))

export const kill = async (context: FaultContext, victim: ChaosNode, isLeader: boolean): Promise<void> => {
  context.log(`${victim.id}${isLeader ? ", the leader," : ""} is killed`)
  await victim.kill()
  context.tally.addKill(isLeader)
}

/** Restarts a node that has exited, for example after a failed sync, as a supervisor would. */
export const restartIfEnded = async (context: FaultContext, node: ChaosNode): Promise<void> => {
  await sleep(500)
  if (node.alive) return
  context.tally.add("nodes that exited by themselves")
  context.log(`${node.id} exited and is restarted`)
  await context.cluster.launch(node)
}

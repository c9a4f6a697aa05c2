/**
 * Runs `distkv lock` while nodes and holders are killed, paused and cut off. No two commands may overlap.
 *
 * scenario: CS14
 */
import { describeError, end, isAlive, pidOf, until, Violation } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import type { ChildProcess } from "node:child_process"
import { setTimeout as sleep } from "node:timers/promises"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { Cluster } from "../cluster/Cluster.ts"
import { commonHelp, parsePositive, prepareRun, readOptions, UsageError } from "../run/Options.ts"
import { atLeast, atMost, conclude, info } from "../run/Report.ts"
import { LockUsers, type Write } from "../workloads/LockUsers.ts"

const help = `npm run chaos -- locks [options]: commands compete for a lock while nodes and holders fail

  --seconds N            minimum duration; every fault occurs at least once (default: 60)
  --users N              processes that compete (default: 4)
${commonHelp}`

interface LockFaultContext {
  readonly cluster: Cluster
  readonly leader: ChaosNode
  readonly holder: ChildProcess
  /** Waits until a lease that is not renewed has ended. */
  readonly waitForExpiry: () => Promise<void>
  /** The paused processes of `distkv lock`. Their commands keep running, and only the token exposes them. */
  readonly paused: Set<number>
}

const isolate = ({ network, nodes }: Cluster, { index }: ChaosNode): void => {
  for (const other of nodes.filter((node) => node.index !== index)) {
    network.silence(index, other.index)
    network.silence(other.index, index)
  }
}

const expectLoss = async (holder: ChildProcess): Promise<void> => {
  await until("the holder notices its loss", 30_000, () => !isAlive(holder) || undefined)
  if (holder.exitCode !== 8) throw new Violation(`a holder that lost its lock ended with ${holder.exitCode}`)
}

const faults: Readonly<Record<string, (scene: LockFaultContext) => Promise<void>>> = {
  "leader killed": async ({ cluster, leader, waitForExpiry }) => {
    await leader.kill()
    await waitForExpiry()
    await cluster.launch(leader)
  },
  "leader paused": async ({ leader, waitForExpiry }) => {
    leader.signal("SIGSTOP")
    await waitForExpiry()
    leader.signal("SIGCONT")
  },
  "leader cut off": async ({ cluster, leader, waitForExpiry }) => {
    isolate(cluster, leader)
    await waitForExpiry()
    cluster.network.heal()
  },
  "quorum lost": async ({ cluster, holder }) => {
    for (const node of cluster.nodes) isolate(cluster, node)
    await expectLoss(holder)
    cluster.network.heal()
  },
  "holder killed": async ({ holder, waitForExpiry }) => {
    await end(holder, "SIGKILL")
    await waitForExpiry()
  },
  "holder paused": async ({ holder, waitForExpiry, paused }) => {
    paused.add(pidOf(holder))
    holder.kill("SIGSTOP")
    await waitForExpiry()
    holder.kill("SIGCONT")
    await expectLoss(holder)
  }
}

/** The writes that a resource would reject, because it has seen a higher token. */
const findStale = (writes: ReadonlyArray<Write>): ReadonlyArray<Write> => {
  let highest = 0
  return writes.filter(({ token }) => token < (highest = Math.max(highest, token)))
}

export const locks = async (args: ReadonlyArray<string>): Promise<void> => {
  const options = { seconds: { type: "string", default: "60" }, users: { type: "string", default: "4" } } as const
  const values = readOptions(args, options, help)
  if (values === undefined) return
  if ((values.network ?? "proxy") !== "proxy") throw new UsageError("locks needs --network proxy, to reach all nodes")
  const [seconds, userCount] = [parsePositive(values.seconds, "seconds"), parsePositive(values.users, "users")]
  const config = prepareRun({ ...values, network: "proxy" })
  const cluster = await Cluster.start(config)
  const [random, order] = [makePrng(config.seed), makePrng(config.seed).fork("endpoints")]
  const ttlMs = Math.max(6000, 10 * config.electionTimeoutMs)
  const users = new LockUsers(config.directory)
  const [paused, problems, counts] = [new Set<number>(), new Array<string>(), new Map<string, number>()]
  const count = (name: string) => counts.set(name, (counts.get(name) ?? 0) + 1)
  let endpoints = cluster.nodes.map(({ http }) => http)
  const flags = () => ["--ttl", `${ttlMs}ms`, ...order.shuffle(endpoints).flatMap((url) => ["--endpoint", url])]
  for (let i = 0; i < userCount; i++) users.run(flags).catch((error) => problems.push(describeError(error)))
  const began = performance.now()
  try {
    do {
      for (const [name, fault] of random.shuffle(Object.entries(faults))) {
        await users.whileHeld(async (holder) => {
          const { node: leader } = await cluster.waitForLeader(30_000)
          await fault({ cluster, leader, holder, paused, waitForExpiry: () => sleep(1.5 * ttlMs) })
          count(`${name}: the holder ${isAlive(holder) ? "kept" : "lost"} the lock`)
        })
        endpoints = cluster.nodes.map(({ http }) => http)
        await cluster.waitForVoters(30_000)
        await sleep(2000)
      }
    } while (performance.now() - began < seconds * 1000)
    await users.stop()
    await until("the queue is empty", 30_000, async () => {
      const { body } = await cluster.nodes[0]!.request("GET", "/v1/locks/chaos")
      return body.includes('"holders":[]') || undefined
    })
  } catch (error) {
    problems.push(describeError(error))
  }
  for (const status of users.ends.values()) count(`ended with ${status}`)
  const stale = findStale(users.writes())
  const overlaps = stale.filter(({ pid }) => !paused.has(pid)).length
  if (problems.length + overlaps > 0) config.keep()
  conclude({
    command: "locks",
    seed: config.seed,
    seconds: (performance.now() - began) / 1000,
    figures: [
      atLeast("holders", new Set(users.writes().map(({ token }) => token)).size, 6, ""),
      info("writes", users.writes().length, ""),
      atMost("writes after a later holder's", overlaps, 0, ""),
      info("such writes while distkv lock was paused", stale.length - overlaps, "")
    ],
    counts: Object.fromEntries(counts),
    problems
  })
}

/** `distkv lock` while nodes and holders are killed, stopped and cut off: no two commands may overlap. */
import { makePrng } from "@distkv/core/testing"
import type { ChildProcess } from "node:child_process"
import { readFileSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import { LockUsers, type Write } from "../clients/LockUsers.ts"
import { type ChaosNode, Cluster } from "../cluster/Cluster.ts"
import { commonHelp, makePlace, numberOf, readOptions, UsageError } from "../run/Options.ts"
import { end, isAlive, pidOf } from "../run/Processes.ts"
import { atLeast, atMost, conclude, told } from "../run/Report.ts"
import { until, Violation } from "../run/Waiting.ts"

const help = `npm run chaos -- locks [options]: commands compete for a lock while nodes and holders fail

  --seconds N            the least duration; every fault occurs at least once (default: 60)
  --users N              processes that compete (default: 4)
${commonHelp}`

interface Scene {
  readonly cluster: Cluster
  readonly leader: ChaosNode
  readonly holder: ChildProcess
  /** Waits until a lease that is not renewed has ended. */
  readonly outlast: () => Promise<void>
  /** The processes of `distkv lock` that were stopped. Their commands run on, and only the token exposes them. */
  readonly stopped: Set<number>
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

const faults: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  "leader killed": async ({ cluster, leader, outlast }) => {
    await leader.kill()
    await outlast()
    await cluster.launch(leader)
  },
  "leader stopped": async ({ leader, outlast }) => {
    leader.signal("SIGSTOP")
    await outlast()
    leader.signal("SIGCONT")
  },
  "leader cut off": async ({ cluster, leader, outlast }) => {
    isolate(cluster, leader)
    await outlast()
    cluster.network.heal()
  },
  "quorum lost": async ({ cluster, holder }) => {
    for (const node of cluster.nodes) isolate(cluster, node)
    await expectLoss(holder)
    cluster.network.heal()
  },
  "holder killed": async ({ holder, outlast }) => {
    await end(holder, "SIGKILL")
    await outlast()
  },
  "holder stopped": async ({ holder, outlast, stopped }) => {
    stopped.add(pidOf(holder))
    holder.kill("SIGSTOP")
    await outlast()
    holder.kill("SIGCONT")
    await expectLoss(holder)
  }
}

/** The writes that a resource would reject, because it has seen a higher token. */
const staleIn = (writes: ReadonlyArray<Write>): ReadonlyArray<Write> => {
  let highest = 0
  return writes.filter(({ token }) => token < (highest = Math.max(highest, token)))
}

const endpointOf = ({ directory }: ChaosNode): string =>
  (JSON.parse(readFileSync(`${directory}.ready.json`, "utf8")) as { http: string }).http

export const locks = async (args: ReadonlyArray<string>): Promise<void> => {
  const options = { seconds: { type: "string", default: "60" }, users: { type: "string", default: "4" } } as const
  const values = readOptions(args, options, help)
  if (values === undefined) return
  if ((values.network ?? "proxy") !== "proxy") throw new UsageError("locks needs --network proxy, to reach all nodes")
  const [seconds, userCount] = [numberOf(values.seconds, "seconds"), numberOf(values.users, "users")]
  const place = makePlace({ ...values, network: "proxy" })
  const cluster = await Cluster.start(place)
  const [random, order] = [makePrng(place.seed), makePrng(place.seed).fork("endpoints")]
  const ttlMs = Math.max(6000, 10 * place.electionTimeoutMs)
  const users = new LockUsers(place.directory)
  const [stopped, problems, counts] = [new Set<number>(), new Array<string>(), new Map<string, number>()]
  const count = (name: string) => counts.set(name, (counts.get(name) ?? 0) + 1)
  let endpoints = cluster.nodes.map(endpointOf)
  const flags = () => ["--ttl", `${ttlMs}ms`, ...order.shuffle(endpoints).flatMap((url) => ["--endpoint", url])]
  for (let i = 0; i < userCount; i++) users.run(flags).catch((error) => problems.push(String(error)))
  const began = performance.now()
  try {
    do {
      for (const [name, fault] of random.shuffle(Object.entries(faults))) {
        await users.whileHeld(async (holder) => {
          const { node: leader } = await cluster.someLeader(30_000)
          await fault({ cluster, leader, holder, stopped, outlast: () => sleep(1.5 * ttlMs) })
          count(`${name}: the holder ${isAlive(holder) ? "kept" : "lost"} the lock`)
        })
        endpoints = cluster.nodes.map(endpointOf)
        await cluster.allVote(30_000)
        await sleep(2000)
      }
    } while (performance.now() - began < seconds * 1000)
    await users.stop()
    await until("the queue is empty", 30_000, async () => {
      const { body } = await cluster.nodes[0]!.ask("GET", "/v1/locks/chaos")
      return body.includes('"holders":[]') || undefined
    })
  } catch (error) {
    problems.push(error instanceof Error ? error.message : String(error))
  }
  for (const status of users.ends.values()) count(`ended with ${status}`)
  const stale = staleIn(users.writes())
  const overlaps = stale.filter(({ pid }) => !stopped.has(pid)).length
  if (problems.length + overlaps > 0) place.keep()
  conclude({
    command: "locks",
    seed: place.seed,
    seconds: (performance.now() - began) / 1000,
    figures: [
      atLeast("holders", new Set(users.writes().map(({ token }) => token)).size, 6, ""),
      told("writes", users.writes().length, ""),
      atMost("writes after a later holder's", overlaps, 0, ""),
      told("the same while distkv lock was stopped", stale.length - overlaps, "")
    ],
    counts: Object.fromEntries(counts),
    problems
  })
}

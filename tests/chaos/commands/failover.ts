/**
 * Measures failover: the time from a leader's failure to the first acknowledgement of a write that began after it.
 * Every other leader is killed. The rest are paused or cut off silently.
 */
import { describeError, maximum, nowMicros, Violation } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import { setTimeout as sleep } from "node:timers/promises"
import { audit } from "../audit/Audit.ts"
import { readFinalState } from "../audit/FinalState.ts"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { Cluster } from "../cluster/Cluster.ts"
import { commonHelp, parsePositive, prepareRun, readOptions } from "../run/Options.ts"
import { atMost, conclude, type Figure, info, percentile } from "../run/Report.ts"

const help = `npm run chaos -- failover [options]: the time until writes succeed again after the leader fails

  --failures N           half by SIGKILL, half by SIGSTOP or silent links (default 200)
${commonHelp}`

const timeoutMs = 1500
/** Enough that some client is always free. Those whose write went to the failed leader wait for their deadline. */
const clients = 200
const settledWithinMs = timeoutMs + 4000

/** The time of the first acknowledgement, in microseconds, of a write begun after `since`. */
const waitForWriteAfter = (cluster: Cluster, since: number, limitMs: number): Promise<number> =>
  new Promise((resolve, reject) => {
    const unsubscribe = cluster.listen(({ called, input, outcome, returned }) => {
      if (called <= since || input.op === "get" || outcome._tag !== "Answered") return
      clearTimeout(timer)
      unsubscribe()
      resolve(returned)
    })
    const timer = setTimeout(() => {
      unsubscribe()
      reject(new Violation(`no write is acknowledged within ${limitMs / 1000} s after the leader failed`))
    }, limitMs)
  })

const failures: Readonly<
  Record<string, (cluster: Cluster, victim: ChaosNode) => { readonly undo: () => Promise<void> }>
> = {
  "SIGKILL": (cluster, victim) => {
    const gone = victim.kill()
    return {
      undo: async () => {
        await gone
        await cluster.launch(victim)
      }
    }
  },
  "SIGSTOP": (_cluster, victim) => {
    victim.signal("SIGSTOP")
    return {
      undo: async () => victim.signal("SIGCONT")
    }
  },
  "silent links": (cluster, victim) => {
    for (const { index } of cluster.nodes) {
      if (index === victim.index) continue
      cluster.network.silence(victim.index, index)
      cluster.network.silence(index, victim.index)
    }
    return {
      undo: async () => cluster.network.heal()
    }
  }
}

const summarize = (kind: string, gaps: ReadonlyArray<number>, electionTimeoutMs: number): ReadonlyArray<Figure> =>
  gaps.length === 0
    ? []
    : [
      info(`${kind}: failures`, gaps.length, ""),
      atMost(`${kind}: p50`, percentile(gaps, 50), 2 * electionTimeoutMs, "ms"),
      atMost(`${kind}: p95`, percentile(gaps, 95), 3 * electionTimeoutMs, "ms"),
      atMost(`${kind}: longest`, maximum(gaps), 10 * electionTimeoutMs, "ms")
    ]

export const failover = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOptions(args, { failures: { type: "string", default: "200" } } as const, help)
  if (values === undefined) return
  const config = prepareRun(values)
  const count = parsePositive(values.failures, "failures")
  const random = makePrng(config.seed)
  const cluster = await Cluster.start(config)
  const began = performance.now()
  cluster.load({ clients, writesPerSecond: 100, shared: 0.1, timeoutMs, seed: config.seed })
  const gaps = new Map<string, Array<number>>()
  const problems: Array<string> = []
  try {
    for (let round = 0; round < count; round++) {
      const { node, term } = await cluster.waitForLeader(30_000)
      await cluster.waitForVoters(30_000)
      await cluster.waitForConnections(30_000)
      // The failure should fall anywhere between two heartbeats, and not always right after an election.
      await sleep(random.between(2, 4) * config.electionTimeoutMs)
      const kind = round % 2 === 0 ? "SIGKILL" : random.chance(0.5) ? "SIGSTOP" : "silent links"
      const now = await cluster.leader()
      if (now?.node !== node || now.term !== term) {
        round--
        continue
      }
      const failure = failures[kind]?.(cluster, node)
      const since = nowMicros()
      const recovered = waitForWriteAfter(cluster, since, 60_000)
      const gap = (await recovered - since) / 1000
      const own = gaps.get(kind)
      if (own === undefined) gaps.set(kind, [gap])
      else own.push(gap)
      console.log(`  ${round + 1}/${count} ${kind} of ${node.id}: ${gap.toFixed(0)} ms`)
      await failure?.undo()
      for (const one of cluster.nodes) one.send({ _tag: "Epoch", epoch: round })
    }
    await cluster.stopLoad()
    problems.push(...audit(cluster.calls, await readFinalState(cluster), { settledWithinMs }))
  } catch (error) {
    problems.push(describeError(error))
  }
  if (problems.length > 0) config.keep()
  const silent = [...gaps.get("SIGSTOP") ?? [], ...gaps.get("silent links") ?? []]
  conclude({
    command: "failover",
    seed: config.seed,
    seconds: (performance.now() - began) / 1000,
    figures: [
      ...summarize("killed", gaps.get("SIGKILL") ?? [], config.electionTimeoutMs),
      ...summarize("paused or cut off", silent, config.electionTimeoutMs)
    ],
    counts: Object.fromEntries([...gaps].map(([kind, own]) => [kind, own.length])),
    problems
  })
}

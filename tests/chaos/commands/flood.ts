/**
 * Measures throughput during a flood of unauthenticated connections to the leader. The baseline is the same flood
 * against a bare TCP server. The two alternate, since the machine's speed varies.
 *
 * scenario: A09
 */
import { end, nowMicros, pidOf, readMemory, start } from "@distkv/harness"
import { once } from "node:events"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { fileURLToPath } from "node:url"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { Cluster } from "../cluster/Cluster.ts"
import { commonHelp, parsePositive, prepareRun, readOptions, type RunConfig } from "../run/Options.ts"
import { atLeast, atMost, conclude, info, percentile } from "../run/Report.ts"

const help = `npm run chaos -- flood [options]: throughput during a flood of unauthenticated connections

  --seconds N            duration of the flood at the leader, and again at a bare server (default 60)
  --rounds N             split both durations into this many alternating rounds (default 1)
  --held N               maximum number of open connections (default 1000)
  --per-second N         new connections per second (default 200)
${commonHelp}`

const options = {
  seconds: { type: "string", default: "60" },
  rounds: { type: "string", default: "1" },
  held: { type: "string", default: "1000" },
  "per-second": { type: "string", default: "200" }
} as const

const sinkPort = 13_000
const timeoutMs = 5000
/** Above the machine's capacity, so that the cluster is the limit. */
const writesPerSecond = 20_000

const file = (name: string): string => fileURLToPath(new URL(`../network/${name}`, import.meta.url))

interface FloodOptions {
  readonly perSecond: string
  readonly held: string
}

/** The flooder's counts of connections. */
interface Counts {
  readonly made: number
  readonly closed: number
  readonly peak: number
}

/** Floods an address for `ms`. */
const runFlooder = async (
  config: RunConfig,
  cluster: Cluster,
  address: string,
  ms: number,
  { held, perSecond }: FloodOptions
): Promise<Counts> => {
  const [host = "", port = ""] = address.split(":")
  const { outside } = cluster.network
  const command = outside.at([process.execPath, file("flooder.ts"), host, port, perSecond, held, ...outside.sources])
  const flooder = start(command, join(config.directory, "flooder.log"))
  await sleep(ms)
  const reply = once(flooder, "message")
  flooder.send("report")
  const [counts] = await reply as [Counts]
  await end(flooder, "SIGKILL")
  return counts
}

/** The latencies, in milliseconds, of the writes that were acknowledged in a period. */
const listLatencies = (cluster: Cluster, from: number, to: number): ReadonlyArray<number> =>
  cluster.calls.flatMap(({ called, input, outcome, returned }) =>
    input.op !== "get" && outcome._tag === "Answered" && returned >= from && returned < to
      ? [(returned - called) / 1000]
      : []
  )

const residentMebibytes = (node: ChaosNode): number => readMemory(pidOf(node.process!)).resident / 2 ** 20

export const flood = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOptions(args, options, help)
  if (values === undefined) return
  const config = prepareRun(values)
  const cluster = await Cluster.start(config)
  const began = performance.now()
  const { node: leader, term } = await cluster.waitForLeader(30_000)
  const sinkHost = cluster.network.raftAddress(leader.index).split(":")[0] ?? ""
  const sinkCommand = cluster.network.at(leader.index, [process.execPath, file("sink.ts"), sinkHost, String(sinkPort)])
  start(sinkCommand, join(config.directory, "sink.log"))
  cluster.load({ clients: 8, writesPerSecond, shared: 0, timeoutMs, seed: config.seed })
  const rounds = parsePositive(values.rounds, "rounds")
  const ms = parsePositive(values.seconds, "seconds") * 1000 / rounds
  const load = { perSecond: values["per-second"], held: values.held }
  const targets = { node: cluster.network.raftAddress(leader.index), sink: `${sinkHost}:${sinkPort}` }
  const latencies = { node: new Array<number>(), sink: new Array<number>() }
  const counts: Record<string, number> = {}
  const problems: Array<string> = []
  await sleep(3000) // warm-up
  const before = residentMebibytes(leader)
  for (let round = 0; round < rounds; round++) {
    for (const target of round % 2 === 0 ? ["sink", "node"] as const : ["node", "sink"] as const) {
      const from = nowMicros()
      const { peak, made, closed } = await runFlooder(config, cluster, targets[target], ms, load)
      latencies[target] = latencies[target].concat(listLatencies(cluster, from, from + ms * 1000))
      console.log(
        `  ${target}: ${latencies[target].length} writes so far, ${made} connections, ${closed} closed by the server`
      )
      counts[`connections at the ${target}`] = (counts[`connections at the ${target}`] ?? 0) + made
      counts[`peak connections at the ${target}`] = Math.max(counts[`peak connections at the ${target}`] ?? 0, peak)
      await sleep(500)
    }
  }
  const after = residentMebibytes(leader)
  const now = await cluster.waitForLeader(30_000)
  await cluster.stopLoad()
  for (const { input, outcome } of cluster.calls) {
    if (outcome._tag !== "Answered") problems.push(`${input.op} was not answered: ${outcome.code}`)
  }
  const seconds = ms * rounds / 1000
  conclude({
    command: "flood",
    seed: config.seed,
    seconds: (performance.now() - began) / 1000,
    figures: [
      atMost("new terms", now.term - term, 0, ""),
      info("writes, flood at a bare server", latencies.sink.length / seconds, "/s"),
      info("writes, flood at the leader", latencies.node.length / seconds, "/s"),
      atLeast("writes, relative to the bare server", 100 * latencies.node.length / latencies.sink.length, 80, "%"),
      info("p99, flood at a bare server", percentile(latencies.sink, 99), "ms"),
      info("p99, flood at the leader", percentile(latencies.node, 99), "ms"),
      info("memory of the leader before", before, "MiB"),
      info("memory of the leader after", after, "MiB")
    ],
    counts,
    problems
  })
}

/**
 * Transfers leadership under load. Measures the gaps between acknowledged writes; no write may fail.
 *
 * scenario: T08
 */
import { describeError, maximum, nowMicros, until, Violation } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { audit } from "../audit/Audit.ts"
import { readFinalState } from "../audit/FinalState.ts"
import { gapsBetweenWrites, isWrite } from "../audit/Gaps.ts"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { Cluster } from "../cluster/Cluster.ts"
import { commonHelp, parsePositive, prepareRun, readOptions } from "../run/Options.ts"
import { atMost, conclude, info, percentile } from "../run/Report.ts"

const help = `npm run chaos -- transfer [options]: transfers of leadership under load

  --transfers N          default 30
  --writes N             target rate of writes per second (default 300)
${commonHelp}`

const timeoutMs = 5000

/** Transfers leadership, and returns the period in which writes may be affected. */
const transferOnce = async (cluster: Cluster, leader: ChaosNode): Promise<readonly [from: number, to: number]> => {
  const from = nowMicros()
  const { body, status } = await leader.request("POST", "/v1/cluster/transfer", "{}")
  if (status !== 200) throw new Violation(`a transfer was refused: ${status} ${body}`)
  await until("another node leads", 30_000, async () => {
    const now = await cluster.leader()
    return now !== undefined && now.node !== leader ? true : undefined
  })
  await sleep(300)
  return [from, nowMicros()]
}

export const transfer = async (args: ReadonlyArray<string>): Promise<void> => {
  const options = { transfers: { type: "string", default: "30" }, writes: { type: "string", default: "300" } } as const
  const values = readOptions(args, options, help)
  if (values === undefined) return
  const config = prepareRun(values)
  const cluster = await Cluster.start(config)
  const began = performance.now()
  const writesPerSecond = parsePositive(values.writes, "writes") / config.nodes
  cluster.load({ clients: 100, writesPerSecond, shared: 0.1, timeoutMs, seed: config.seed })
  const windows: Array<readonly [from: number, to: number]> = []
  const problems: Array<string> = []
  try {
    for (let round = 0; round < parsePositive(values.transfers, "transfers"); round++) {
      await cluster.waitForVoters(30_000)
      await cluster.waitForConnections(30_000)
      await sleep(500)
      const { node } = await cluster.waitForLeader(30_000)
      windows.push(await transferOnce(cluster, node))
      for (const one of cluster.nodes) one.send({ _tag: "Epoch", epoch: round })
    }
    await cluster.stopLoad()
    problems.push(...audit(cluster.calls, await readFinalState(cluster), { settledWithinMs: timeoutMs + 4000 }))
  } catch (error) {
    problems.push(describeError(error))
  }
  if (problems.length > 0) config.keep()
  const gaps = windows.map(([from, to]) => maximum(gapsBetweenWrites(cluster.calls, from, to)))
  const failed = cluster.calls.filter((call) => isWrite(call) && call.outcome._tag !== "Answered")
  const reasons: Record<string, number> = {}
  for (const { outcome } of failed) {
    if (outcome._tag !== "Answered") reasons[outcome.code] = (reasons[outcome.code] ?? 0) + 1
  }
  conclude({
    command: "transfer",
    seed: config.seed,
    seconds: (performance.now() - began) / 1000,
    figures: [
      info("transfers", gaps.length, ""),
      info("writes", cluster.calls.filter(isWrite).length, ""),
      info("gap: p50", percentile(gaps, 50), "ms"),
      info("gap: p95", percentile(gaps, 95), "ms"),
      atMost("gap: longest", maximum(gaps), config.electionTimeoutMs, "ms"),
      atMost("failed writes", failed.length, 0, "")
    ],
    counts: reasons,
    problems
  })
}

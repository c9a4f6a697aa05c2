/** Resets connections of a living leader under load. A closed link makes a follower ask for votes early. */
import { describeError, maximum, until } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import { setTimeout as sleep } from "node:timers/promises"
import { audit } from "../audit/Audit.ts"
import { readFinalState } from "../audit/FinalState.ts"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { Cluster } from "../cluster/Cluster.ts"
import { commonHelp, parsePositive, prepareRun, readOptions } from "../run/Options.ts"
import { atMost, conclude, type Figure, info, isPassed } from "../run/Report.ts"

const help = `npm run chaos -- resets [options]: one reset link causes no election, and many lose nothing

  --resets N             of one follower's link (default 100); a fifth as many of the leader's links, and of all
${commonHelp}
The network is always the proxy, which resets several connections at the same moment.`

const timeoutMs = 5000
const limitMs = 30_000

type Pair = readonly [ChaosNode, ChaosNode]

interface Case {
  readonly name: string
  readonly mayElect: boolean
  /** Chooses among the links of the leader, and all links. */
  readonly choose: (ofLeader: ReadonlyArray<Pair>, all: ReadonlyArray<Pair>) => ReadonlyArray<Pair>
}

const cases: ReadonlyArray<Case> = [
  { name: "one follower's link", mayElect: false, choose: (ofLeader) => ofLeader.slice(0, 1) },
  { name: "the leader's links", mayElect: true, choose: (ofLeader) => ofLeader },
  { name: "all links", mayElect: true, choose: (_ofLeader, all) => all }
]

/** Waits until all nodes are connected, and name the same leader in the same term. */
const awaitOneLeader = async (cluster: Cluster): Promise<{ readonly leader: string; readonly term: number }> => {
  await cluster.waitForConnections(limitMs)
  return until("all nodes follow one leader", limitMs, async () => {
    const [first, ...others] = await Promise.all(cluster.nodes.map((node) => node.status()))
    if (first?.leader == null) return undefined
    const { leader, term } = first
    return others.every((view) => view?.leader === leader && view.term === term)
      ? { leader, term: Number(term) }
      : undefined
  })
}

const play = async (
  cluster: Cluster,
  { choose, mayElect, name }: Case,
  rounds: number,
  drawPauseMs: () => number
): Promise<ReadonlyArray<Figure>> => {
  const { network, nodes } = cluster
  const all = nodes.flatMap((one, i) => nodes.slice(i + 1).map((other): Pair => [one, other]))
  const first = await awaitOneLeader(cluster)
  const times: Array<number> = []
  let [latest, missed] = [first, 0]
  for (let round = 0; round < rounds; round++) {
    const { leader } = latest
    const pairs = choose(all.filter((pair) => pair.some(({ id }) => id === leader)), all)
    missed += pairs.filter(([one, other]) => network.reset!(one.index, other.index) === 0).length
    const began = performance.now()
    await sleep(drawPauseMs())
    latest = await awaitOneLeader(cluster)
    times.push(performance.now() - began)
  }
  const terms = latest.term - first.term
  return [
    info(`${name}: resets`, rounds, ""),
    atMost(`${name}: resets without a connection`, missed, 0, ""),
    mayElect ? info(`${name}: new terms`, terms, "") : atMost(`${name}: new terms`, terms, 0, ""),
    info(`${name}: longest until all follow one leader`, maximum(times), "ms")
  ]
}

export const resets = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOptions(args, { resets: { type: "string", default: "100" } } as const, help)
  if (values === undefined) return
  const config = prepareRun({ ...values, network: "proxy" })
  const count = parsePositive(values.resets, "resets")
  const random = makePrng(config.seed)
  const cluster = await Cluster.start(config)
  const began = performance.now()
  cluster.load({ clients: 16, writesPerSecond: 50, shared: 0.1, timeoutMs, seed: config.seed })
  const figures: Array<Figure> = []
  const problems: Array<string> = []
  try {
    for (const one of cases) {
      const rounds = one.mayElect ? Math.ceil(count / 5) : count
      figures.push(...await play(cluster, one, rounds, () => random.between(100, 400)))
    }
    await cluster.stopLoad()
    problems.push(...audit(cluster.calls, await readFinalState(cluster), { settledWithinMs: timeoutMs + 4000 }))
  } catch (error) {
    problems.push(describeError(error))
  }
  // The links return at once, so even after an election each call has time to succeed.
  const failed = cluster.calls.filter(({ outcome }) => outcome._tag !== "Answered")
  figures.push(atMost("failed calls", failed.length, 0, ""))
  if (!isPassed({ figures, problems })) config.keep()
  const counts: Record<string, number> = {}
  for (const { outcome } of cluster.calls) {
    const name = outcome._tag === "Answered" ? "answered" : outcome.code
    counts[name] = (counts[name] ?? 0) + 1
  }
  conclude({
    command: "resets",
    seed: config.seed,
    seconds: (performance.now() - began) / 1000,
    figures,
    counts,
    problems
  })
}

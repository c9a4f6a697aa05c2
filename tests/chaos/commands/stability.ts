/** A healthy leader must stay while one other node is partly cut off, goes down, returns or is removed. */
import { describeError } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { Cluster } from "../cluster/Cluster.ts"
import { commonHelp, parsePositive, prepareRun, readOptions } from "../run/Options.ts"
import { atMost, conclude, type Figure, isPassed } from "../run/Report.ts"

const help = `npm run chaos -- stability [options]: the leader must not change while one follower has faults

  --timeouts N           duration of each case, in election timeouts (default 100)
  --only TEXT            only cases whose name contains the text, such as "paused"
${commonHelp}`

interface Case {
  readonly name: string
  /** Applies the fault to `follower` for `ms`, and undoes it. */
  readonly run: (cluster: Cluster, leader: ChaosNode, follower: ChaosNode, ms: number) => Promise<void>
}

const others = (cluster: Cluster, follower: ChaosNode): ReadonlyArray<ChaosNode> =>
  cluster.nodes.filter((node) => node !== follower)

const silenced = (
  name: string,
  links: (cluster: Cluster, leader: ChaosNode, follower: ChaosNode) => ReadonlyArray<readonly [ChaosNode, ChaosNode]>
): Case => ({
  name,
  run: async (cluster, leader, follower, ms) => {
    for (const [from, to] of links(cluster, leader, follower)) cluster.network.silence(from.index, to.index)
    await sleep(ms)
    cluster.network.heal()
    await cluster.waitForConnections(30_000)
  }
})

const cases: ReadonlyArray<Case> = [
  silenced(
    "a follower's link to the leader is cut",
    (_cluster, leader, follower) => [[leader, follower], [follower, leader]]
  ),
  silenced(
    "a follower receives nothing",
    (cluster, _leader, follower) => others(cluster, follower).map((node) => [node, follower])
  ),
  silenced(
    "a follower's messages are lost",
    (cluster, _leader, follower) => others(cluster, follower).map((node) => [follower, node])
  ),
  {
    name: "a follower is cut off and returns",
    run: async (cluster, _leader, follower, ms) => {
      for (let round = 0; round < 4; round++) {
        for (const { index } of others(cluster, follower)) {
          cluster.network.silence(follower.index, index)
          cluster.network.silence(index, follower.index)
        }
        await sleep(ms / 8)
        cluster.network.heal()
        await sleep(ms / 8)
      }
      await cluster.waitForConnections(30_000)
    }
  },
  {
    name: "a follower is paused and resumed",
    run: async (cluster, _leader, follower, ms) => {
      for (let round = 0; round < 4; round++) {
        follower.signal("SIGSTOP")
        await sleep(ms / 8)
        follower.signal("SIGCONT")
        await sleep(ms / 8)
      }
      await cluster.waitForConnections(30_000)
    }
  },
  {
    name: "a follower is killed and restarted",
    run: async (cluster, _leader, follower, ms) => {
      const ends = performance.now() + ms
      while (performance.now() < ends) {
        await follower.kill()
        await cluster.launch(follower)
        await sleep(ms / 8)
      }
    }
  },
  {
    name: "a follower is removed and keeps running",
    run: async (_cluster, leader, follower, ms) => {
      const { body, status } = await leader.request("DELETE", `/v1/cluster/members/${follower.id}`)
      if (status !== 200) throw new Error(`${follower.id} could not be removed: ${status} ${body}`)
      await sleep(ms)
    }
  }
]

export const stability = async (args: ReadonlyArray<string>): Promise<void> => {
  const options = { timeouts: { type: "string", default: "100" }, only: { type: "string", default: "" } } as const
  const values = readOptions(args, options, help)
  if (values === undefined) return
  const config = prepareRun(values)
  const ms = parsePositive(values.timeouts, "timeouts") * config.electionTimeoutMs
  const cluster = await Cluster.start(config)
  const began = performance.now()
  cluster.load({ clients: 4, writesPerSecond: 30, shared: 0, timeoutMs: 2000, seed: config.seed })
  const figures: Array<Figure> = []
  const problems: Array<string> = []
  for (const { name, run } of cases.filter(({ name }) => name.includes(values.only))) {
    try {
      const before = await cluster.waitForLeader(30_000)
      const [follower] = others(cluster, before.node)
      if (follower === undefined) break
      const first = cluster.calls.length
      await run(cluster, before.node, follower, ms)
      const after = await cluster.waitForLeader(30_000)
      // Every campaign starts a term, so the term also shows if leadership moved away and back.
      figures.push(atMost(`${name}: new terms`, after.term - before.term, 0, ""))
      const calls = cluster.calls.slice(first).filter(({ node }) => node === before.node.index)
      const failed = calls.filter(({ outcome }) => outcome._tag !== "Answered")
      figures.push(atMost(`${name}: failed writes at the leader`, failed.length, 0, ""))
      console.log(`  ${name}: term ${before.term} of ${before.node.id}, then ${after.term} of ${after.node.id}`)
    } catch (error) {
      problems.push(`${name}: ${describeError(error)}`)
    }
  }
  if (!isPassed({ figures, problems })) config.keep()
  conclude({
    command: "stability",
    seed: config.seed,
    seconds: (performance.now() - began) / 1000,
    figures,
    counts: {},
    problems
  })
}

import type { NodeSummary } from "@distkv/core/internal"
import { assert, it } from "vitest"
import { StatusPace } from "../../src/replication/StatusPace.ts"
import { beginCluster } from "../simulation/RedisCluster.ts"

const calm = {
  leader: "n1" as string | null,
  revision: 1,
  term: 1,
  owner: "n1" as string | null,
  isTroubled: false,
  isReady: true
}

/** Returns a function that makes checks, four in a second, and tells which of them have read the status. */
const beginCalm = () => {
  const pace = new StatusPace()
  let now = 0
  const check = (count: number, news: Partial<typeof calm> = {}): string =>
    Array.from({ length: count }, () => {
      const { isReady, isTroubled, owner, ...summary } = { ...calm, ...news }
      if (!pace.isDue(now += 250, summary as NodeSummary, owner, isTroubled)) return "."
      pace.noteStatus({ ready: { leader: isReady, applied: true } })
      return "x"
    }).join("")
  assert.equal(check(16), "xxxxxxxx...x...x")
  return check
}

it.for<Partial<typeof calm>>([{ revision: 2 }, { term: 2 }, { leader: null, owner: null }, { owner: null }])(
  "after the news %j, each check reads the status for two seconds",
  (news) => assert.equal(beginCalm()(12, news), "xxxxxxxx...x")
)

it.for<Partial<typeof calm>>([{ isTroubled: true }, { owner: "n2" }])(
  "each check reads the status while %j holds",
  (news) => assert.equal(beginCalm()(12, news), "x".repeat(12))
)

it("a node that is not ready is noticed within a second, and then watched", () => {
  assert.equal(beginCalm()(16, { isReady: false }), `...${"x".repeat(13)}`)
})

it("idle replicas ask for the owner's findings every five seconds, and each second after a command", () => {
  const { cluster, other, sim } = beginCluster()
  const countInspections = (ms: number): number => {
    cluster.calls.inspect = 0
    sim.run(ms)
    return cluster.calls.inspect
  }
  sim.run(10_000)
  assert.isAtMost(countInspections(10_000), 6)
  cluster.ask(other, "GET a")
  assert.isAtLeast(countInspections(4000), 4)
})

/**
 * Random histories of three addresses, whose nodes fail, lose their leader, and come back in either of two clusters.
 * Each cluster accepts the other's sessions, as it does when their ids are the same.
 */
import { makePrng, type Prng } from "@distkv/simulator"
import { assert, it } from "@effect/vitest"
import type { Attempt, NodeRole } from "../../src/calls/Link.ts"
import { Unreachable } from "../../src/calls/Unreachable.ts"
import type { NodeAttempt } from "../../src/choice/Pending.ts"
import { type Ending, type FakeLink, Scene } from "./Scene.ts"

interface Node {
  state: NodeRole | "frozen" | "down"
  clusterId: string
  since: number
}

const refused = new Unreachable({ message: "refused" })
const states = ["leader", "leader", "follower", "follower", "leaderless", "frozen", "down", "down"] as const
/** A node needs at least this long to come back in another cluster. */
const foundingMs = 2000

class History {
  readonly endings: Array<Ending> = []
  /** The clusters that have executed each write. */
  readonly executions = new Map<unknown, Set<string>>()
  readonly #scene = new Scene({ a: "leader", b: "follower", c: "follower" })
  readonly #nodes = new Map<string, Node>()
  /** The last report on each open connection of frames. */
  readonly #reports = new Map<FakeLink, string>()
  /** The attempts that have reached a node which is still the same process. */
  readonly #received = new WeakSet<Attempt>()
  readonly #random: Prng

  constructor(seed: number) {
    this.#random = makePrng(seed)
    this.#scene.sendsSeparately = seed % 2 === 0
    for (const [url, role] of Object.entries(this.#scene.roles)) {
      this.#nodes.set(url, { state: role!, clusterId: url !== "a" && this.#random.chance(0.3) ? "c2" : "c1", since: 0 })
    }
  }

  run(): void {
    for (let phase = 0; phase < 16; phase++) {
      this.#changeNode()
      const pauseMs = this.#random.pick([50, 500, Infinity])
      for (let ms = this.#random.int(50, 3000); ms > 0; ms--) {
        if (this.#random.chance(1 / pauseMs)) this.endings.push(this.#scene.start("numbered"))
        this.#step()
      }
    }
    for (let ms = 0; ms < 6100; ms++) this.#step()
  }

  #changeNode(): void {
    const node = this.#random.pick([...this.#nodes.values()])
    const { time } = this.#scene
    if (node.state === "down" && time - node.since >= foundingMs) node.clusterId = this.#random.pick(["c1", "c2"])
    node.state = this.#random.pick(states)
    node.since = time
  }

  #step(): void {
    for (const link of this.#scene.links) {
      const { clusterId, state } = this.#nodes.get(link.url)!
      link.refusal = state === "down" ? refused : null
      link.role = state === "down" || state === "frozen" ? null : state
      link.clusterId = clusterId
      if (state === "down") this.#refuse(link)
      else this.#serve(link, clusterId)
    }
    this.#scene.run(1)
  }

  #refuse(link: FakeLink): void {
    if (this.#reports.delete(link)) link.listener.lost(refused)
    for (const attempt of [...link.openings.splice(0), ...link.attempts.splice(0)]) {
      attempt.isSent = this.#received.has(attempt)
      attempt.lose("refused")
    }
  }

  /** A node executes what it has received, even if the client has given it up or has closed the link. */
  #serve(link: FakeLink, clusterId: string): void {
    const { listener, role, sendsSeparately } = link
    for (const attempt of link.attempts) this.#received.add(attempt)
    if (role === null) return
    const isUsed = this.#reports.has(link) || link.wasProbed || link.attempts.length + link.openings.length > 0
    link.wasProbed = false
    if (!sendsSeparately && isUsed && this.#reports.get(link) !== role) {
      this.#reports.set(link, role)
      listener.reported(role, clusterId)
    }
    if (role === "leaderless") return
    for (const attempt of link.attempts) {
      const { call } = attempt as NodeAttempt<FakeLink>
      this.executions.set(call, (this.executions.get(call) ?? new Set()).add(clusterId))
    }
    for (const attempt of [...link.openings.splice(0), ...link.attempts.splice(0)]) {
      if (sendsSeparately) listener.reported(role, clusterId, true)
      else listener.heard()
      attempt.succeed({ session: "7" })
    }
  }
}

// fails-with: client-writes-to-an-unknown-cluster, client-trusts-an-old-report, client-takes-a-write-to-another-cluster
it("no write takes effect in two clusters, and each one ends", () => {
  const served = { c1: 0, c2: 0 } as Record<string, number>
  for (let seed = 1; seed <= 200; seed++) {
    const history = new History(seed)
    history.run()
    assert.isTrue(history.endings.every(({ at }) => at !== undefined), `seed ${seed}`)
    for (const clusters of history.executions.values()) {
      assert.strictEqual(clusters.size, 1, `seed ${seed}`)
      for (const clusterId of clusters) served[clusterId]!++
    }
  }
  assert.isAbove(Math.min(served["c1"]!, served["c2"]!), 1000)
}, 300_000)

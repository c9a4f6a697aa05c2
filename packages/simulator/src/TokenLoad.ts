/**
 * The tokens of a random run. On each node, one client creates and revokes tokens, and another decides on them as a
 * server does.
 *
 * I60: once a change of a token has returned, it holds on every member that has confirmed it, and on every node that
 * starts later.
 */
import { DistKv } from "@distkv/core"
import { type Access, accessOf, type Token } from "@distkv/core/internal/simulator"
import { Context, Effect } from "effect"
import type { Prng } from "./world/Prng.ts"
import type { SimCluster } from "./world/SimCluster.ts"
import type { SimHost } from "./world/SimHost.ts"
import type { SimNode } from "./world/SimNode.ts"

export const sampleToken = (serial: number): Token => ({
  name: `t${serial}`,
  hash: serial.toString(16).padStart(64, "0"),
  role: "write",
  prefixes: [],
  createdAt: 1,
  expiresAt: null
})

/** The last change of a token. It is forgotten before the next one begins. */
interface Change {
  readonly exists: boolean
  /** The processes that ran when it returned, and whether they have confirmed it. */
  readonly confirmed: ReadonlyMap<SimHost | null, boolean>
}

const timeout = 2000

export class TokenLoad {
  private readonly cluster: SimCluster
  private readonly isLoaded: () => boolean
  private readonly changes = new Map<Token, Change>()
  private serial = 0

  constructor(cluster: SimCluster, isLoaded: () => boolean) {
    this.cluster = cluster
    this.isLoaded = isLoaded
  }

  /** Starts the clients of a node that has just started. */
  start(node: SimNode, random: Prng): void {
    const repeat = (step: () => Effect.Effect<void, unknown>, meanPauseMs: number) =>
      node.fork(Effect.forever(Effect.suspend(() =>
        Effect.andThen(
          // A call that fails promises nothing.
          this.isLoaded() ? Effect.ignore(step()) : Effect.void,
          Effect.sleep(random.exponential(meanPauseMs))
        )
      )))
    repeat(() => this.decide(node, random), 1000)
    repeat(() => this.change(node, random), 4000)
  }

  private change(node: SimNode, random: Prng): Effect.Effect<void, unknown> {
    return Effect.gen({ self: this }, function*() {
      const existing = [...this.changes].filter(([, { exists }]) => exists)
      const exists = existing.length === 0 || random.chance(0.4)
      const token = exists ? sampleToken(++this.serial) : random.pick(existing)[0]
      this.changes.delete(token)
      const { members } = serviceOf(node)
      const { tokens } = accessAt(node)
      const before = yield* members.list
      const { unconfirmed } = yield* exists ? tokens.create(token, { timeout }) : tokens.revoke(token.name, { timeout })
      const lists = [before, yield* members.list]
      const hasConfirmed = ({ disk, id }: SimNode) =>
        !disk.isLost && !unconfirmed.includes(id) && lists.every((list) => list.some((member) => member.id === id))
      const nodes = [...this.cluster.nodes.values()]
      this.changes.set(token, { exists, confirmed: new Map(nodes.map((one) => [one.host, hasConfirmed(one)])) })
      if (!exists) this.cluster.view.coverage.happened("token revoked")
      for (const one of nodes) {
        if (one.services !== null && accessAt(one).known.isCurrent) this.check(one, [...this.changes], true)
      }
    })
  }

  private decide(node: SimNode, random: Prng): Effect.Effect<void, unknown> {
    const { known } = accessAt(node)
    const before = [...this.changes]
    const needsLeader = random.chance(0.5)
    return Effect.map(
      known.isCurrent ? Effect.void : known.confirm(needsLeader ? "leader" : { revision: 0 }, timeout),
      () => this.check(node, before, needsLeader)
    )
  }

  /** A node that has started later may miss a change only in calls that it serves without a leader. */
  private check(node: SimNode, changes: ReadonlyArray<readonly [Token, Change]>, needsLeader: boolean): void {
    const { known } = accessAt(node)
    for (const [token, change] of changes) {
      if (this.changes.get(token) !== change || !(change.confirmed.get(node.host) ?? needsLeader)) continue
      if ((known.find(token.hash) !== undefined) === change.exists) continue
      this.cluster.world.violate("I60", `${node.id} ${change.exists ? "refuses" : "accepts the revoked"} ${token.name}`)
    }
  }
}

const serviceOf = ({ services }: SimNode): DistKv["Service"] => Context.get(services!, DistKv)

const accessAt = (node: SimNode): Access => accessOf(serviceOf(node))!

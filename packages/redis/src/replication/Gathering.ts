/**
 * Waits for the replicas before a new owner executes anything, so that their subscribers can stay connected (I216).
 *
 *     the previous owner   the new one waits for                               at most
 *     has resigned         the replicas that it has listed                     `handOverMs`
 *     has failed           the others in its `Roster` that can be reached      `afterCrashMs`
 *
 * A replica that comes later, or that the previous owner had already gone on without, gets a `Gap`. It then closes its
 * subscribers, unless the journal keeps their messages.
 */
import { Effect } from "effect"
import type { Roster } from "../forwarding/Messages.ts"
import type { OwnerRecord } from "./Layout.ts"
import type { Parts } from "./Parts.ts"
import type { OwnerFacts, ServedReplicas } from "./ServedReplicas.ts"

export const handOverMs = 2000
/** Clients that time out after a second must also outlast the election. */
const afterCrashMs = 500
/**
 * A replica leaves the roster once the owner has proved its claim this long after the loss of their channel. Until
 * then, the owner may be the one that is cut off or being replaced.
 */
const absentMs = 1000

export class Gathering {
  readonly #parts: Pick<Parts, "channels" | "nodeId" | "now">
  readonly #replicas: ServedReplicas
  #roster: Roster
  /** For each member of the roster, when its channel was lost. That is `Infinity` while it has one. */
  readonly #lostAt = new Map<string, number>()
  #seenChanges = -1
  #nextRemovalAt = Infinity

  constructor(
    parts: Pick<Parts, "channels" | "nodeId" | "now">,
    replicas: ServedReplicas,
    claim: Pick<Roster, "revision" | "closeSubscribers">
  ) {
    this.#parts = parts
    this.#replicas = replicas
    this.#roster = { _tag: "Roster", ...claim, version: 0, members: [] }
  }

  /** `previous` is the record that the claim has replaced. */
  gather(facts: OwnerFacts, previous: Pick<OwnerRecord, "node" | "replicas">): Effect.Effect<void> {
    const [replicas, { channels, nodeId }] = [this.#replicas, this.#parts]
    const hasResigned = previous.replicas.length > 0
    const isExpected = (id: string): boolean => id === nodeId || (id !== previous.node && this.#wasServed(id))
    const wait: Effect.Effect<void> = Effect.suspend(() => {
      replicas.hasNews.closeUnsafe()
      replicas.welcome({ ...facts, isGathering: true }, previous.replicas)
      const awaited = hasResigned ? previous.replicas : [...channels.listPeers().filter(isExpected), ...replicas.peers]
      if (awaited.every((id) => replicas.joined.includes(id))) return Effect.void
      return Effect.andThen(Effect.andThen(replicas.hasNews.await, Effect.yieldNow), wait)
    })
    return Effect.map(Effect.timeoutOption(wait, hasResigned ? handOverMs : afterCrashMs), () => {
      replicas.closeLate()
      const complete = replicas.joined.filter((id) => previous.replicas.includes(id) || this.#wasServed(id))
      replicas.tell(replicas.peers.filter((id) => !complete.includes(id)), { _tag: "Gap" })
    })
  }

  /** Call it before each batch and after each proof, with the time up to which the claim is proved. */
  updateRoster(confirmedAt: number): void {
    if (this.#seenChanges === this.#replicas.changes && confirmedAt < this.#nextRemovalAt) return
    const { changes, joined } = this.#replicas
    this.#seenChanges = changes
    for (const [id, lostAt] of this.#lostAt) {
      if (confirmedAt >= lostAt + absentMs) this.#lostAt.delete(id)
      else this.#lostAt.set(id, Math.min(lostAt, this.#parts.now()))
    }
    for (const id of joined) this.#lostAt.set(id, Infinity)
    this.#nextRemovalAt = Math.min(...this.#lostAt.values()) + absentMs
    this.#roster = { ...this.#roster, version: this.#roster.version + 1, members: [...this.#lostAt.keys()] }
    this.#replicas.tell(joined, this.#roster)
  }

  /** Whether the newest roster that a replica has brought names this one, or there is none. */
  #wasServed(id: string): boolean {
    const [newest] = this.#replicas.rosters.sort((a, b) => b.revision - a.revision || b.version - a.version)
    return newest?.members.includes(id) ?? true
  }
}

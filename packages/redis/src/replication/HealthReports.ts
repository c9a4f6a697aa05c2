/**
 * Asks voters how much memory they have left, and whether they could own the keys. Nothing is asked while all is well.
 */
import type { DistKv } from "@distkv/core"
import { Effect } from "effect"
import type { CallRunner } from "../execution/CallRunner.ts"
import type { Channels } from "../forwarding/Channels.ts"
import type { Room } from "../state/Capacity.ts"

export interface Health extends Pick<Room, "keyBytes" | "bytesPerMs" | "freeBytes"> {
  /** It holds the keys, its node is ready, and it is not about to stop. */
  readonly canOwn: boolean
  /** The last index of Raft's log that its node has applied. */
  readonly applied: number
}

export interface HealthParts {
  readonly kv: DistKv["Service"]
  readonly channels: Channels
  readonly run: CallRunner
  readonly fork: (effect: Effect.Effect<void>) => void
  /** Monotonic milliseconds. */
  readonly now: () => number
  /** Whether this replica holds the keys, and is not about to stop. */
  readonly isAvailable: () => boolean
}

type Letter = { readonly _tag: "HealthQuestion" } | { readonly _tag: "Health" } & Health

/** A report counts for this long after its arrival. */
const freshMs = 600

export class HealthReports {
  readonly #parts: HealthParts
  readonly #reports = new Map<string, Health & { readonly arrivedAt: number }>()
  /** Those that wait for this replica's report. A long script must not let questions pile up. */
  readonly #askers = new Set<string>()
  #polledAt = -Infinity

  constructor(parts: HealthParts) {
    this.#parts = parts
    parts.channels.addLetterReader((peer, bytes) => {
      const letter = JSON.parse(Buffer.from(bytes).toString()) as Letter
      if (letter._tag === "Health") this.#reports.set(peer, { ...letter, arrivedAt: parts.now() })
      else if (letter._tag === "HealthQuestion") {
        if (this.#askers.size === 0) parts.fork(this.#answer)
        this.#askers.add(peer)
      }
    })
  }

  /** True while the answer to a question would still be fresh. */
  get isPolling(): boolean {
    return this.#parts.now() - this.#polledAt <= freshMs
  }

  /** Asks a member, which may be this one. Returns its answer to an earlier call, if that is still fresh. */
  poll(id: string): Health | undefined {
    const now = this.#polledAt = this.#parts.now()
    for (const [peer, { arrivedAt }] of this.#reports) if (now - arrivedAt > freshMs) this.#reports.delete(peer)
    this.#send(id, { _tag: "HealthQuestion" })
    return this.#reports.get(id)
  }

  readonly #answer: Effect.Effect<void> = Effect.gen({ self: this }, function*() {
    const { isAvailable, kv, run } = this.#parts
    const { bytesPerMs, freeBytes, keyBytes } = yield* run("readRoom")
    const { applied, ready } = yield* kv.status
    const canOwn = isAvailable() && ready.applied && ready.storage && ready.open
    for (const id of this.#askers) this.#send(id, { _tag: "Health", keyBytes, bytesPerMs, freeBytes, canOwn, applied })
  }).pipe(
    Effect.catch(({ message }) => Effect.logDebug(`the memory for Redis keys was not reported: ${message}`)),
    Effect.map(() => this.#askers.clear())
  )

  /** JSON has no `Infinity`. */
  #send(peer: string, letter: Letter): void {
    const text = JSON.stringify(letter, (_, value: unknown) => value === Infinity ? Number.MAX_SAFE_INTEGER : value)
    this.#parts.channels.sendLetter(peer, Buffer.from(text))
  }
}

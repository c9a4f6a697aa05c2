/**
 * Keeps the quorum for clients that finish their work after a stop signal. When all replicas stop at once, the first
 * two that are done would otherwise leave the third one's workers without a Redis.
 *
 * Each replica tells the others how it uses Redis. `announce` must run regularly, and `awaitOthers` when it begins to
 * close. It then counts as idle, so no two replicas wait for each other.
 */
import type { Shutdown, Status } from "@distkv/core"
import { Effect } from "effect"
import type { Channels } from "../forwarding/Channels.ts"

/** A replica is `idle` without clients, and `draining` if it still has some after its stop signal. */
const Use = { idle: 0, serving: 1, draining: 2 } as const

export interface StopOptions {
  /** True from a stop signal on, unless the process outlives it. */
  readonly expectsClose: () => boolean
  /** The option `shutdownTimeout`. */
  readonly timeoutMs: number | undefined
  readonly isEphemeral: boolean
}

/** The times that the jobs of `kv.queue` get by default. An ephemeral voter has yet to save the data. */
const defaultTimeoutMs = 20_000
const ephemeralMs = 2500
/** The signals of a stop of all replicas may be this far apart. */
const spreadMs = 1000
const pollMs = 50

export class DrainingPeers {
  readonly #channels: Channels
  readonly #options: StopOptions
  readonly #now: () => number
  #signalledAt: number | null = null
  #isClosing = false

  constructor(channels: Channels, options: StopOptions, now: () => number) {
    this.#channels = channels
    this.#options = options
    this.#now = now
  }

  announce(clients: number): void {
    this.#signalledAt = this.#options.expectsClose() ? this.#signalledAt ?? this.#now() : null
    const isIdle = clients === 0 || this.#isClosing
    this.#channels.announce(isIdle ? Use.idle : this.#signalledAt === null ? Use.serving : Use.draining)
  }

  /** Waits while this replica votes and another one drains. A close without a signal does not wait. */
  readonly awaitOthers = Effect.fnUntraced(
    { self: this },
    function*(this: DrainingPeers, status: Effect.Effect<Status, Shutdown>): Effect.fn.Return<void, Shutdown> {
      this.#isClosing = true
      this.announce(0)
      const since = this.#signalledAt
      if (since === null) return
      const { isEphemeral, timeoutMs } = this.#options
      const mustSaveAt = isEphemeral && timeoutMs === undefined ? this.#now() + ephemeralMs : Infinity
      const deadline = Math.min(since + (timeoutMs ?? defaultTimeoutMs), mustSaveAt)
      while (true) {
        const { members, nodeId } = yield* status
        if (!members.some(({ id, standing }) => id === nodeId && standing === "voter")) return
        const isDraining = this.#channels.isAnnounced(Use.draining)
        const maySoonDrain = this.#now() < Math.min(since + spreadMs, deadline) &&
          this.#channels.isAnnounced(Use.serving)
        if (!isDraining && !maySoonDrain) return
        if (this.#now() >= deadline) break
        yield* Effect.sleep(pollMs)
      }
      yield* Effect.logWarning(
        "closing, although Redis' clients on other replicas that stop have not ended, and may lose their quorum. " +
          "The option shutdownTimeout gives them more time"
      )
    }
  )
}

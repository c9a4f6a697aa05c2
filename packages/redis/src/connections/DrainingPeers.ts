/**
 * Keeps the quorum for services that finish their work after a stop signal. When all replicas stop at once, the first
 * two that are done would otherwise leave the third one's workers without a Redis.
 *
 * Each replica tells the others its phase. `announce` must run regularly, and `awaitOthers` when it begins to close.
 *
 * Invariant (I232): a voter waits only for a peer that has had a stop signal and is not closing yet, so no two replicas
 * wait for each other. The wait of an ephemeral voter is always bounded, because it has yet to seal the bucket.
 */
import type { Shutdown, Status } from "@distkv/core"
import { Effect } from "effect"
import type { Channels } from "../forwarding/Channels.ts"

/**
 * After its stop signal, a replica is `draining` while it has clients, and otherwise `unconnected`: its service may
 * connect for each request. A command that outlives SIGTERM or SIGINT by a minute is `overdue`. One that outlives
 * another signal is serving again, since SIGQUIT only asks Java for a thread dump.
 */
const Phase = { serving: 1, draining: 2, unconnected: 3, closing: 4, overdue: 5 } as const

export interface StopOptions {
  /** True from a stop signal on, unless the process outlives it by a minute. */
  readonly expectsClose: () => boolean
  /** Keeps the node from standing for a vote again, however long it waits. */
  readonly confirmClose: () => void
  /** The option `shutdownTimeout`. */
  readonly timeoutMs: number | undefined
  readonly isEphemeral: boolean
  /** True under `distkv run`, whose command may take any time to stop. */
  readonly runsCommand: boolean
  /** True once that command has got SIGTERM or SIGINT. */
  readonly isStopCertain: () => boolean
}

/** The default limits, in milliseconds. */
const limits = {
  /** Inside a service, these are the times that the jobs of `kv.queue` get. */
  embedded: 20_000,
  embeddedEphemeral: 2500,
  ephemeralCommand: 30_000,
  /** For a peer without clients, which may well hang. Docker kills a container after 10 s. */
  ephemeralUnconnected: 5000
}
/** The signals of a stop of all replicas may be this far apart. */
const spreadMs = 1000
const pollMs = 50

export class DrainingPeers {
  readonly #channels: Channels
  readonly #options: StopOptions
  readonly #now: () => number
  #signalledAt: number | null = null
  #expectedClose = false
  #wasCertain = false
  #isClosing = false

  constructor(channels: Channels, options: StopOptions, now: () => number) {
    this.#channels = channels
    this.#options = options
    this.#now = now
  }

  announce(clients: number): void {
    const expectsClose = this.#options.expectsClose()
    const isCertain = this.#options.isStopCertain()
    // The limits begin anew at a SIGTERM that follows a thread dump.
    if (expectsClose && (!this.#expectedClose || isCertain !== this.#wasCertain)) this.#signalledAt = this.#now()
    if (!expectsClose && !isCertain) this.#signalledAt = null
    this.#expectedClose = expectsClose
    this.#wasCertain = isCertain
    const stopping = !expectsClose ? Phase.overdue : clients > 0 ? Phase.draining : Phase.unconnected
    this.#channels.announce(this.#isClosing ? Phase.closing : this.#signalledAt === null ? Phase.serving : stopping)
  }

  /** Waits while another replica stops, and needs this one's vote. A close without a signal does not wait. */
  readonly awaitOthers = Effect.fnUntraced(
    { self: this },
    function*(this: DrainingPeers, status: Effect.Effect<Status, Shutdown>): Effect.fn.Return<void, Shutdown> {
      this.#isClosing = true
      this.announce(0)
      const since = this.#signalledAt
      if (since === null) return
      const { confirmClose, isEphemeral, timeoutMs } = this.#options
      confirmClose()
      const deadline = this.#findDeadline(since)
      const unconnectedMs = isEphemeral && timeoutMs === undefined ? limits.ephemeralUnconnected : Infinity
      const began = this.#now()
      let owesNote = true
      while (true) {
        const { members, nodeId } = yield* status
        const voters = members.filter(({ standing }) => standing === "voter")
        if (!voters.some(({ id }) => id === nodeId)) return
        const isOverdue = this.#channels.isAnnounced(Phase.overdue)
        const isDraining = this.#channels.isAnnounced(Phase.draining) ||
          (this.#now() < since + unconnectedMs && (isOverdue || this.#channels.isAnnounced(Phase.unconnected)))
        // An overdue voter may have begun to close at the same moment, and then counts on this one.
        const mayBeMistaken = isOverdue && this.#now() < began + spreadMs
        const isNeeded = isDraining && (mayBeMistaken || !this.#isQuorumStaying(voters))
        const maySoonDrain = this.#now() < Math.min(since + spreadMs, deadline) &&
          this.#channels.isAnnounced(Phase.serving)
        if (!isNeeded && !maySoonDrain) return
        if (this.#now() >= deadline) break
        if (owesNote && this.#now() > since + spreadMs) {
          owesNote = false
          yield* Effect.logInfo("this voter stays for the services of other replicas, which are still stopping")
        }
        yield* Effect.sleep(pollMs)
      }
      yield* Effect.logWarning(
        "closing, although Redis' clients on other replicas that stop have not ended, and may lose their quorum. " +
          "The option shutdownTimeout gives them more time"
      )
    }
  )

  #findDeadline(signalledAt: number): number {
    const { isEphemeral, runsCommand, timeoutMs } = this.#options
    if (timeoutMs !== undefined) return signalledAt + timeoutMs
    if (runsCommand) return isEphemeral ? signalledAt + limits.ephemeralCommand : Infinity
    return Math.min(signalledAt + limits.embedded, isEphemeral ? this.#now() + limits.embeddedEphemeral : Infinity)
  }

  /** A voter with a recent signal does not count, since it is about to close too. */
  #isQuorumStaying(voters: Status["members"]): boolean {
    const stays = (notice: number): boolean => notice <= Phase.serving || notice === Phase.overdue
    const staying = voters.filter(({ connected, id }) => connected && stays(this.#channels.readNotice(id)))
    return staying.length > voters.length / 2
  }
}

/**
 * A stream of keep-alives. The requests that arrive during one call of the backend go together into the next, and
 * answers keep their order.
 *
 * Only the leader can tell that a lease has ended. If it cannot be reached, the stream fails, and the client goes on at
 * another node.
 */
import { maxLeasesAtOnce } from "@distkv/core/internal"
import { Exit, type Fiber } from "effect"
import type { Call, Receiver } from "../calls/Method.ts"
import type { Int64, Received } from "../wire/MessageTypes.ts"
import { toLeaseId, toSeconds } from "./Leases.ts"

/** The memory of an unanswered request, counted against its credential. */
const requestBytes = 64

export class KeepAliveStream implements Receiver<"LeaseKeepAliveRequest"> {
  readonly #call: Call<"LeaseKeepAliveResponse">
  #waiting: Array<Int64> = []
  /** True from the first waiting request until the client has taken all answers. */
  #isBusy = false
  #isFinished = false
  #renewal: Fiber.Fiber<unknown, unknown> | null = null

  constructor(call: Call<"LeaseKeepAliveResponse">) {
    this.#call = call
    // The call may end in the middle of the node's turn.
    call.onEnd(() => queueMicrotask(() => this.#renewal?.interruptUnsafe()))
  }

  receive({ ID }: Received<"LeaseKeepAliveRequest">): void {
    const refusal = this.#call.ticket.take("bodyBytes", requestBytes, true)
    if (refusal !== null) return this.#call.fail(refusal)
    if (this.#waiting.push(ID) >= maxLeasesAtOnce) this.#call.pause()
    if (this.#isBusy) return
    this.#isBusy = true
    queueMicrotask(() => this.#renew())
  }

  finish(): void {
    this.#isFinished = true
    if (!this.#isBusy) this.#call.end()
  }

  #renew(): void {
    const [call, ids] = [this.#call, this.#waiting]
    if (call.isOver) return
    if (ids.length === 0) {
      this.#isBusy = false
      return this.#isFinished ? call.end() : undefined
    }
    this.#waiting = []
    call.resume()
    // A client may conclude that the lease existed at the header's revision, so that is read first.
    const header = call.node.header()
    const possible = ids.map(toLeaseId).filter((id) => id !== null)
    const renewal = this.#renewal = call.run(call.backend.keepAlive(possible, { timeout: call.timeout }))
    renewal.addObserver((exit) => {
      if (Exit.isFailure(exit)) return call.failCause(exit.cause)
      let place = 0
      for (const ID of ids) {
        const ttl = toLeaseId(ID) === null ? null : exit.value[place++]!
        call.send({ header, ID, TTL: ttl === null ? 0 : toSeconds(ttl) })
      }
      call.ticket.give("bodyBytes", ids.length * requestBytes)
      call.whenDrained(() => this.#renew())
    })
  }
}

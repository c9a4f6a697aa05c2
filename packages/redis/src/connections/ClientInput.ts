/** What one client has sent and has not been answered, and whether its socket is read. */
import { limitsBeforeLogin, type RequestLimits } from "../protocol/Limits.ts"
import type { RawRequest } from "../protocol/RawRequest.ts"
import { ProtocolError, RequestParser } from "../protocol/RequestParser.ts"
import type { ClientBuffers, InputShare } from "./ClientBuffers.ts"
import { measureRequest } from "./KnownState.ts"
import { littleInputBytes, pipelineBytes } from "./Limits.ts"
import type { RemoteClient } from "./RemoteClient.ts"

/** With `ahead`, the connection asks for input although its next request cannot run yet. */
export type Demand = "none" | "next" | "ahead"

export class ClientInput implements InputShare {
  unsentBytes = 0
  unansweredBytes = 0
  receivedAt = 0
  receivedBytes = 0
  isQuiet = false
  isPaused = false
  /** What was parsed, but has to wait. */
  next: RawRequest | ProtocolError | undefined
  readonly #parser = new RequestParser(limitsBeforeLogin)
  readonly #buffers: ClientBuffers
  readonly #remote: RemoteClient
  readonly #setPaused: (isPaused: boolean) => void
  #demand: Demand = "next"

  constructor(buffers: ClientBuffers, remote: RemoteClient, setPaused: (isPaused: boolean) => void) {
    this.#buffers = buffers
    this.#remote = remote
    this.#setPaused = setPaused
  }

  /** Further requests wait while the unanswered ones have this size. */
  get windowBytes(): number {
    const finishesTransaction = this.#remote.state.bytes > 0 && this.#buffers.hasTurn(this)
    return this.#buffers.isTight && !finishesTransaction ? littleInputBytes : pipelineBytes
  }

  push(chunk: Buffer, now: number): void {
    this.receivedBytes += chunk.length
    this.receivedAt = now
    this.isQuiet = false
    this.#parser.push(chunk)
  }

  /** Returns `next`, which it parses if there is none. */
  peek(limits: RequestLimits): RawRequest | ProtocolError | undefined {
    this.#parser.limits = limits
    return this.next ??= this.#parser.next()
  }

  /** `next` is being served. A turn lasts for one request, one transaction, or until a pipeline moves again. */
  advance(): void {
    this.next = undefined
    if (this.#remote.state.bytes === 0) this.#buffers.withdraw(this)
  }

  /** Counts the input, and pauses or resumes the socket. Call it after each change. */
  regulate(demand: Demand): void {
    const { next } = this
    const buffers = this.#buffers
    const remote = this.#remote
    const nextBytes = next === undefined || next instanceof ProtocolError ? 0 : measureRequest(next)
    buffers.count(this, this.#parser.bytes + nextBytes + remote.state.bytes, remote.bytes)
    this.#demand = demand
    if ((demand === "none" && remote.state.bytes === 0) || this.unsentBytes < littleInputBytes) buffers.withdraw(this)
    this.wake()
    buffers.passTurn()
  }

  wake(): void {
    const isPaused = this.#demand === "none" || !this.#buffers.mayRead(this, this.#demand === "ahead")
    if (isPaused !== this.isPaused) this.#setPaused(this.isPaused = isPaused)
  }

  close(): void {
    this.next = undefined
    this.#parser.clear()
    this.#buffers.count(this, 0, 0)
    this.#buffers.withdraw(this)
  }
}

/**
 * The memory for the input and output of a replica's clients. The owner limits the output. The input is limited here,
 * by choosing which sockets are read.
 *
 *     input of all       who is read
 *     below an eighth    everybody
 *     below a quarter    everybody, but a pipeline is read ahead only in its turn
 *     above              those who have little input, and the one whose turn it is
 *     three quarters     no pipeline is read ahead
 *     all                the one whose turn it is waits too, as long as much of the input is unanswered
 *
 * Clients take turns, since many halves of requests would fill the memory without one that can run. The input of the
 * one whose turn it is does not count for the first two rows.
 */
import { littleInputBytes } from "./Limits.ts"

/** One client's part of the input. */
export interface InputShare {
  /** Unfinished requests, those that wait to be sent, and an open `MULTI`. */
  unsentBytes: number
  unansweredBytes: number
  /** When its last bytes came. */
  receivedAt: number
  /** It has sent nothing in its last turn, and needs another one only when it does. */
  isQuiet: boolean
  readonly isPaused: boolean
  /** Lets the client ask `mayRead` again. */
  wake(): void
}

/** A turn ends after so long without input. The next one then begins even if requests are still unanswered. */
const turnMs = 1000

const measureInput = (share: InputShare): number => share.unsentBytes + share.unansweredBytes

export class ClientBuffers {
  readonly maxBytes: number
  outputBytes = 0
  unsentBytes = 0
  #unansweredBytes = 0
  readonly #now: () => number
  /** The clients that are not read for lack of room, in the order of their turns, and whether each reads ahead. */
  readonly #queue = new Map<InputShare, boolean>()
  #turn: InputShare | null = null
  #turnChangedAt = 0

  constructor(maxBytes: number, now: () => number) {
    this.maxBytes = maxBytes
    this.#now = now
  }

  get inputBytes(): number {
    return this.unsentBytes + this.#unansweredBytes
  }

  /** How much of pipelines is read while their clients read no replies. */
  get readAheadBytes(): number {
    return Math.floor(this.maxBytes * 3 / 4)
  }

  get isTight(): boolean {
    return this.#othersBytes >= this.maxBytes / 4
  }

  hasTurn(share: InputShare): boolean {
    return share === this.#turn
  }

  count(share: InputShare, unsentBytes: number, unansweredBytes: number): void {
    this.unsentBytes += unsentBytes - share.unsentBytes
    this.#unansweredBytes += unansweredBytes - share.unansweredBytes
    share.unsentBytes = unsentBytes
    share.unansweredBytes = unansweredBytes
  }

  /** After a refusal, the client is woken in its turn. `readsAhead` says that its next request cannot run yet. */
  mayRead(share: InputShare, readsAhead: boolean): boolean {
    const hasRoom = this.inputBytes < (readsAhead ? this.readAheadBytes : this.maxBytes)
    // Unless answers will make room, only finishing a request can.
    if (share === this.#turn) return hasRoom || (!readsAhead && this.#unansweredBytes < this.maxBytes / 8)
    const isFree = share.isQuiet || share.unsentBytes < littleInputBytes ||
      (hasRoom && this.#othersBytes < this.maxBytes / (readsAhead ? 8 : 4))
    if (isFree || (readsAhead && !hasRoom)) this.#queue.delete(share)
    else this.#queue.set(share, readsAhead)
    return isFree
  }

  /** The client needs no more input for now. */
  withdraw(share: InputShare): void {
    this.#queue.delete(share)
    if (share === this.#turn) this.#giveTurn(null)
  }

  /** Begins the next turn if it is time for that. Call it after the input has changed. */
  passTurn(): void {
    if (this.#queue.size === 0 || this.#turn !== null) return
    const [next, readsAhead] = this.#queue.entries().next().value!
    // A request is copied on its way, so earlier ones are answered first. Those of a stuck pipeline never would be.
    const isDue = readsAhead || this.#unansweredBytes < this.maxBytes / 4 || this.#now() - this.#turnChangedAt >= turnMs
    if (!isDue) return
    this.#queue.delete(next)
    this.#giveTurn(next)
    next.wake()
  }

  /** Call it regularly. */
  check(): void {
    const turn = this.#turn
    if (turn !== null && this.#now() - Math.max(turn.receivedAt, this.#turnChangedAt) >= turnMs) {
      turn.isQuiet = !turn.isPaused
      this.#giveTurn(null)
    }
    turn?.wake()
    for (const share of [...this.#queue.keys()]) share.wake()
    this.passTurn()
  }

  get #othersBytes(): number {
    return this.inputBytes - (this.#turn === null ? 0 : measureInput(this.#turn))
  }

  #giveTurn(share: InputShare | null): void {
    this.#turn = share
    this.#turnChangedAt = this.#now()
  }
}

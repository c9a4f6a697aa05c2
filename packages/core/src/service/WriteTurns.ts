/**
 * Most writes are proposed at once. A txn may first have to measure its reads of the past.
 * Later writes to the same keys then wait behind them. So does a revocation, which may release their lock.
 */
import { Duration, Effect } from "effect"
import { DeadlineExceeded } from "../DistKvError.ts"
import { findFootprint, type Footprint } from "../domain/calls/Footprint.ts"
import { WriteOrder } from "../domain/calls/WriteOrder.ts"
import type { Command } from "../domain/Command.ts"
import { keysWith } from "../domain/KeyInterval.ts"
import type { RaftNode } from "../node/RaftNode.ts"

/** Proposes the write before it returns, with the rest of its timeout. */
type Propose<P, A, E> = (prepared: P, leftMs: number, resume: (result: Effect.Effect<A, E>) => void) => void

const late = (): DeadlineExceeded =>
  new DeadlineExceeded({
    message: "the deadline passed while an earlier write to the same keys was waiting; nothing was written"
  })

const findKeys = (command: Command): Footprint =>
  findFootprint(command) ?? { changed: [], read: [], ranges: command._tag === "EndLease" ? [keysWith("")] : [] }

export class WriteTurns {
  readonly #node: RaftNode
  readonly #order = new WriteOrder<{ wake?: () => void }>((waiter) => waiter.wake?.())

  constructor(node: RaftNode) {
    this.#node = node
  }

  /** True if no write waits, so that a new one needs no turn. */
  get isIdle(): boolean {
    return this.#order.isEmpty
  }

  /** Takes a turn, runs `prepare`, and proposes the write when the turn has come. */
  take<P, A, E>(
    command: Command,
    timeoutMs: number,
    prepare: Effect.Effect<P, E>,
    propose: Propose<P, A, E>
  ): Effect.Effect<A, E | DeadlineExceeded> {
    return Effect.uninterruptibleMask((restore) => {
      const { clock, state: { parts } } = this.#node
      const deadline = parts.clock() + timeoutMs
      const left = (): number => Math.max(1, deadline - parts.clock())
      const turn = this.#order.enter({}, findKeys(command))
      const come = Effect.callback<void>((resume) => {
        turn.write.wake = () => resume(Effect.void)
        if (turn.before === null) turn.write.wake()
      })
      const wait = (): Effect.Effect<void, DeadlineExceeded> =>
        turn.before === null
          ? Effect.void
          : Effect.raceFirst(come, Effect.flatMap(clock.sleep(Duration.millis(left())), late))
      const write = Effect.flatMap(Effect.tap(prepare, wait), (prepared) =>
        Effect.callback<A, E>((resume) => {
          propose(prepared, left(), resume)
          this.#order.leave(turn)
        }))
      return Effect.ensuring(restore(write), Effect.sync(() => this.#order.leave(turn)))
    })
  }
}

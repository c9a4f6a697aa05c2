/**
 * The part of a node's queues that one credential of a server holds. It may hold at most as much as stays free, so the
 * node's own process and other credentials always have room.
 *
 * A server cannot count this itself: a call stays in its queue until the deadline, even if its client has gone.
 */
import { Effect, type Scope, Semaphore } from "effect"
import { Overloaded } from "../../DistKvError.ts"
import type { Limits } from "../../DistKvSettings.ts"
import type { Admission } from "../../raft/roles/Admission.ts"

/** Each copy of a large range takes a file, or one of the store's 64 views. */
export const maxCopiesOfShare = 24

const tooManyCopies = () =>
  new Overloaded({
    message: `this caller is already reading ${maxCopiesOfShare} ranges of more than one page; try again later`,
    reason: "limit",
    retryAfterMs: 1000
  })

export class Share {
  reads = 0
  writes = 0
  writeBytes = 0
  private readonly copies = Semaphore.makeUnsafe(maxCopiesOfShare)

  takesWrite(all: Admission, { pendingBytes, pendingWrites }: Limits): boolean {
    return this.writes < pendingWrites - all.writes && this.writeBytes < pendingBytes - all.writeBytes
  }

  takesRead(all: Admission, { pendingReads }: Limits): boolean {
    return this.reads < pendingReads - all.reads
  }

  /** Waits for a place among the copies, and keeps it until the scope closes. */
  holdCopy(timeoutMs: number): Effect.Effect<void, Overloaded, Scope.Scope> {
    const { copies } = this
    return Effect.uninterruptibleMask((restore) =>
      Effect.andThen(restore(copies.take(1)), Effect.addFinalizer(() => copies.release(1)))
    ).pipe(Effect.timeoutOrElse({ duration: Math.max(1, timeoutMs), orElse: () => Effect.fail(tooManyCopies()) }))
  }
}

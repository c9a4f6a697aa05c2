/**
 * Stores the endings of claims, and the marks of an orderly stop. Both are safe to repeat, and are tried until they are
 * stored, since a claim that stayed on a living lease would block its job.
 *
 * Invariant: an ending counts only if nothing has happened to the job since its claim. The claim itself may be gone.
 */
import { Guard, type Guards, Op, type ServiceError, warnSparingly } from "@distkv/core/internal/contract"
import { isTransient, readyKey, readyValue, toReturned, untilAvailable } from "@distkv/core/internal/jobs"
import { Effect } from "effect"
import { type StoredQueue, wallTime } from "../Layout.ts"
import type { Write } from "../SharedTxns.ts"
import { type Claim, nameClaim } from "./Claim.ts"
import { type Ending, listChanges, reduceEnding } from "./Ending.ts"

const pauseAfterRefusalMs = 1000

/** Repeats a call after any error, since even refused credentials may be replaced. The store's end interrupts it. */
export const keepTrying = <A>(
  { base, kv }: Pick<StoredQueue, "base" | "kv">,
  purpose: string,
  call: Effect.Effect<A, ServiceError>,
  pauseMs: number = pauseAfterRefusalMs
): Effect.Effect<A> =>
  Effect.catch(
    untilAvailable(kv, call),
    ({ message }) =>
      warnSparingly(kv, base, `a worker of ${JSON.stringify(base)} cannot ${purpose}: ${message}`).pipe(
        Effect.andThen(
          Effect.raceFirst(Effect.andThen(Effect.exit(kv.stopped), Effect.interrupt), Effect.sleep(pauseMs))
        ),
        Effect.andThen(keepTrying({ base, kv }, purpose, call, pauseMs))
      )
  )

const guardHeld = ({ id, queue, revision }: Claim): Guards => [Guard.modRevision(queue.claim + id, "=", revision)]

/** Each claim, cancel or new use of the id changes the `ready` entry. A full store looks for the other guard. */
const guardUntouched = (claim: Claim): Guards => [
  Guard.modRevision(readyKey(claim.queue, claim), "=", claim.readyRevision),
  Guard.modRevision(claim.queue.claim + claim.id, "<", claim.revision + 1)
]

/** True if the error is the fault of a commit, and not of the moment. */
const isRefusal = (error: ServiceError): boolean =>
  !isTransient(error) && error._tag !== "StorageFull" && !("denied" in error && error.denied === "Unauthorized")

/** One try. If the store refuses a part of the ending, it sends what is left. */
export const storeEnding = (
  claim: Claim,
  ending: Ending,
  send: (write: Write) => Effect.Effect<boolean, ServiceError>
): Effect.Effect<unknown, ServiceError> =>
  Effect.flatMap(wallTime, (now) => {
    const then = [...listChanges(claim, ending, now), Op.delete(claim.queue.claim + claim.id)]
    // A job that is returned after its claim was lost keeps that loss. After a mark, `readyRevision` may be outdated.
    const triesHeld = ending._tag === "Released" || claim.mark !== null
    const sent = Effect.flatMap(
      send({ if: triesHeld ? guardHeld(claim) : guardUntouched(claim), then }),
      (isDone) =>
        isDone || ending._tag === "Released"
          ? Effect.void
          : send({ if: triesHeld ? guardUntouched(claim) : guardHeld(claim), then })
    )
    return Effect.catch(sent, (error) => {
      const reduced = reduceEnding(ending, error)
      if (reduced !== null) return storeEnding(claim, reduced, send)
      return ending._tag === "Completed" && ending.commit !== undefined && isRefusal(error)
        ? Effect.flatMap(ending.commit.onRefusal(error), (instead) => storeEnding(claim, instead, send))
        : Effect.fail(error)
    })
  })

/** A marked job keeps its claim, but is stored as if it had been returned. So a kill costs it nothing. */
export const storeMark = Effect.fnUntraced(function*(claim: Claim, isWanted: boolean): Effect.fn.Return<void> {
  if (claim.isEnding) return
  const { queue } = claim
  const mark = claim.mark ??= { isWanted, isStored: false, isSending: false }
  mark.isWanted = isWanted
  while (!mark.isSending && mark.isStored !== mark.isWanted) {
    mark.isSending = true
    const then = [Op.set(readyKey(queue, claim), readyValue(mark.isStored ? claim : toReturned(claim)))]
    const result = yield* keepTrying(queue, `mark ${nameClaim(claim)}`, queue.kv.txn({ if: guardHeld(claim), then }))
    if (result.succeeded) claim.readyRevision = result.revision
    mark.isStored = !mark.isStored
    mark.isSending = false
  }
})

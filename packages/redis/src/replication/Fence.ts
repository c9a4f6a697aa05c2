/**
 * Makes each call of an owner depend on the revision of `redis/owner`. Once that key is set again, nothing that the
 * earlier owner has sent can take effect, however late it arrives.
 */
import { type DistKv, Guard, type KeyNotFound, Op, type TxnResult } from "@distkv/core"
import type { Backend } from "@distkv/core/internal"
import { Data, Deferred, Effect, Exit, Schedule } from "effect"
import { quorumTimeoutMs } from "../connections/Limits.ts"
import type { DiskRoom } from "./DiskRoom.ts"
import { ownerKey } from "./Layout.ts"
import { withAllowance, type Write } from "./withAllowance.ts"

export class Deposed extends Data.TaggedError("Deposed") {
  override readonly message = "another replica has taken over, or the keys below redis/ were changed"
}

export type CommitError = Deposed | Effect.Error<ReturnType<DistKv["Service"]["txn"]>>

const retryMs = 50
const whileOverloaded = { schedule: Schedule.spaced(retryMs), times: quorumTimeoutMs / retryMs }

const inTime = { timeout: quorumTimeoutMs }
const linearizable = { ...inTime, consistency: "linearizable" } as const

const isOverloaded = ({ _tag }: CommitError): boolean => _tag === "Overloaded"

const outlastOverload = <A>(
  first: Effect.Effect<A, CommitError>,
  again: Effect.Effect<A, CommitError>
): Effect.Effect<A, CommitError> =>
  Effect.catchIf(first, isOverloaded, () => Effect.retry(again, { ...whileOverloaded, while: isOverloaded }))

const deposed: Effect.Effect<never, Deposed> = Effect.suspend(() => Effect.fail(new Deposed()))

/** Turns a read of `redis/owner` that has not found this owner into its error. */
const explainRefusal = (read: Exit.Exit<unknown, CommitError | KeyNotFound>): Effect.Effect<never, CommitError> =>
  Effect.matchEffect(read, {
    onSuccess: () => deposed,
    onFailure: (error): Effect.Effect<never, CommitError> => error._tag === "KeyNotFound" ? deposed : Effect.fail(error)
  })

/** The calls of the node that runs now. They need no fiber, and copy no argument. */
export type FindBackend = () => Pick<Backend, "get" | "summary" | "txn">

export class Fence {
  readonly #findBackend: FindBackend
  readonly #room: DiskRoom
  #revision: number

  /** `revision` is that of `redis/owner` as it was last read. The first call must be `setOwner`. */
  constructor(findBackend: FindBackend, room: DiskRoom, revision: number) {
    this.#findBackend = findBackend
    this.#room = room
    this.#revision = revision
  }

  /** Moves the fence, also in a full store, and returns its new revision. */
  setOwner(record: string): Effect.Effect<number, CommitError> {
    const write = withAllowance({ guards: [], ops: [Op.set(ownerKey, record)] }, { addsNothing: true })
    return Effect.map(this.#commit(write), ({ revision }) => this.#revision = revision)
  }

  /** Succeeds if this was still the owner at some time after the call. It writes nothing. */
  readonly confirm: Effect.Effect<unknown, CommitError> = Effect.suspend(() => this.beginRound())

  /** The same, but it begins now. The returned effect waits for the outcome. */
  beginRound(): Effect.Effect<unknown, CommitError> {
    return outlastOverload(this.#beginRead(), Effect.suspend(() => this.#beginRead()))
  }

  #beginRead(): Effect.Effect<unknown, CommitError> {
    const round = Deferred.makeUnsafe<unknown, CommitError>()
    this.#findBackend().get(ownerKey, linearizable, (exit) => {
      const isCurrent = Exit.isSuccess(exit) && this.isAt(exit.value.modRevision)
      Deferred.doneUnsafe(round, isCurrent ? Exit.void : explainRefusal(exit))
    })
    return Deferred.await(round)
  }

  /** Whether a revision of `redis/owner` is this owner's. */
  isAt(revision: number | undefined): boolean {
    return revision === this.#revision
  }

  /** Returns the revision of the write. The value must not change until then. */
  set(key: string, value: Uint8Array | string, guards: ReadonlyArray<Guard> = []): Effect.Effect<number, CommitError> {
    // `Op.set` would copy the value.
    const write = { guards, ops: [{ set: { key, value } }] }
    return this.#commit(write).pipe(
      Effect.catchTag("StorageFull", (full) => {
        if (!this.#room.takeAllowance(key.length + value.length)) return full
        const endAllowance = Effect.sync(() => this.#room.endAllowance())
        const again = this.#commit(withAllowance(write, { addsNothing: false }))
        return Effect.tapErrorTag(again, "StorageFull", () => endAllowance)
      }),
      Effect.map(({ revision }) => revision)
    )
  }

  /** Deletes in steps, from the first key on. `limit` is the size of a step. */
  deleteRange(from: string, to: string, limit: number): Effect.Effect<unknown, CommitError> {
    const step = Effect.suspend(() => this.#commit({ guards: [], ops: [Op.deleteRange({ from, to, limit })] }))
    const counted = Effect.map(step, ({ responses, revision }) => {
      const { deleted } = responses[0] as { deleted: number }
      if (deleted > 0) this.#room.noteDeletion(revision)
      return deleted
    })
    return Effect.repeat(counted, { while: (deleted) => deleted === limit })
  }

  #commit({ guards, ops: then }: Write): Effect.Effect<TxnResult, CommitError> {
    const txn = { if: [Guard.modRevision(ownerKey, "=", this.#revision), ...guards], then }
    const attempt = Effect.callback<TxnResult, CommitError>((resume) => {
      const cancel = this.#findBackend().txn(txn, inTime, (exit) => {
        resume(Exit.isSuccess(exit) && !exit.value.succeeded ? deposed : exit)
      })
      return cancel === null ? undefined : Effect.sync(cancel)
    })
    return outlastOverload(attempt, attempt)
  }
}

/** The decoded entries behind a live value or a live map. */
import { Cause, Deferred, Effect, Exit, Result, Stream } from "effect"
import type { ReadError } from "../../DistKvError.ts"
import type { InvalidValue, LiveMapState } from "../../DistKvRecipes.ts"
import type { Revision } from "../../domain/Position.ts"
import type { Update } from "../Follow.ts"

export class LiveCopy<A> {
  readonly values = new Map<string, A>()
  private readonly invalid = new Map<string, InvalidValue>()
  /** The `createRevision` of each key. */
  private readonly created = new Map<string, Revision>()
  private revision = 0 as Revision
  private hasLeader = true
  /** Made on demand, so that a change does not cost a copy of all entries. */
  private snapshot: LiveMapState<A> | null = null
  /** Completed at the next change; failed if there will be none. */
  private changed = Deferred.makeUnsafe<void, ReadError | Cause.Done>()

  state(): LiveMapState<A> {
    const { hasLeader, invalid, revision, values } = this
    return this.snapshot ??= { revision, hasLeader, values: new Map(values), invalid: new Map(invalid) }
  }

  changes(): Stream.Stream<LiveMapState<A>, ReadError> {
    return Stream.fromPull(Effect.sync(() => {
      let next: Effect.Effect<void, ReadError | Cause.Done> = Effect.void
      return Effect.map(Effect.suspend(() => next), () => {
        next = Deferred.await(this.changed)
        return [this.state()] as const
      })
    }))
  }

  /**
   * Applies a whole update. `decoded` has the value or the error message of each of its entries, and `earlier` has
   * values from the history for those that do not decode.
   */
  apply(
    { deleted, entries, isReset, revision }: Update,
    decoded: ReadonlyArray<Result.Result<A, string>>,
    earlier: ReadonlyArray<readonly [key: string, value: A]>
  ): void {
    if (!isReset && entries.length + deleted.length === 0 && this.hasLeader) return
    if (isReset) {
      const present = new Map<string, Revision>(entries.map(({ createRevision, key }) => [key, createRevision]))
      for (const [key, created] of this.created) if (present.get(key) !== created) this.remove(key)
    }
    for (const key of deleted) this.remove(key)
    entries.forEach(({ createRevision, key, modRevision }, place) => {
      const result = decoded[place]!
      this.created.set(key, createRevision)
      this.invalid.delete(key)
      if (Result.isSuccess(result)) this.values.set(key, result.success)
      else this.invalid.set(key, { revision: modRevision, message: result.failure })
    })
    for (const [key, value] of earlier) this.values.set(key, value)
    this.revision = revision
    this.hasLeader = true
    this.publish()
  }

  loseLeader(): void {
    if (!this.hasLeader) return
    this.hasLeader = false
    this.publish()
  }

  /** The watch has failed, or its scope was closed. */
  end(cause: Cause.Cause<ReadError>): void {
    this.hasLeader = false
    this.snapshot = null
    Deferred.doneUnsafe(this.changed, Cause.hasInterruptsOnly(cause) ? Cause.done() : Exit.failCause(cause))
  }

  private remove(key: string): void {
    this.created.delete(key)
    this.values.delete(key)
    this.invalid.delete(key)
  }

  private publish(): void {
    const { changed } = this
    this.snapshot = null
    this.changed = Deferred.makeUnsafe()
    Deferred.doneUnsafe(changed, Effect.void)
  }
}

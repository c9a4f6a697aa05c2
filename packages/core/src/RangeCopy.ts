/**
 * All entries of a range, with their revision. `DistKv.entries` returns the entries alone; a server also tells its
 * clients the revision.
 */
import { Effect, type Scope, Stream } from "effect"
import type { DistKv, EntriesOptions } from "./DistKv.ts"
import type { Compacted, ReadError } from "./DistKvError.ts"
import type { Entry } from "./domain/Entry.ts"
import type { Revision } from "./domain/Position.ts"

export interface RangeCopy {
  readonly revision: Revision
  readonly entries: Stream.Stream<Entry, ReadError | Compacted>
}

type Copying = (options: EntriesOptions) => Effect.Effect<RangeCopy, ReadError | Compacted, Scope.Scope>

const known = new WeakMap<DistKv["Service"], Copying>()

/** Copies a range. A service that does not belong to a node reads it from the history, which must be kept that long. */
export const copyRange = (
  service: DistKv["Service"],
  options: EntriesOptions
): Effect.Effect<RangeCopy, ReadError | Compacted, Scope.Scope> =>
  known.get(service)?.(options) ??
    Effect.map(service.list({ ...options, limit: 1 }), ({ revision }) => ({
      revision,
      entries: service.entries({ ...options, atRevision: revision })
    }))

/** Registers how a service copies ranges. */
export const withCopies = (service: DistKv["Service"], copy: Copying): DistKv["Service"] => {
  known.set(service, copy)
  return service
}

export const entriesOf = (copy: Copying): DistKv["Service"]["entries"] => (options) =>
  Stream.unwrap(Effect.map(copy(options ?? {}), ({ entries }) => entries))

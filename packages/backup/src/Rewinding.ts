/**
 * Takes a chain back to an earlier moment. One record ends its cluster and begins an epoch with the state of that
 * moment. That epoch never serves: it is dead from its start, so empty replicas continue it as after any `recover`.
 *
 * Invariant (I156): its revisions begin above all that the chain's cluster can have had, and no moment is removed.
 */
import type { MalformedSnapshot, StartError } from "@distkv/core"
import { drawChance, drawClusterId, renewedHeader, SnapshotRenewal } from "@distkv/core/internal/backup"
import { Clock, Effect, type Scope, Stream } from "effect"
import type { Chain, ChainError } from "./chain/Chain.ts"
import { uploadParts } from "./chain/Parts.ts"
import { ChainUnusable, type Head, headOfEpoch, type Link, withBase } from "./chain/Record.ts"
import { aboveLostWrites, type Scratch } from "./Epoch.ts"
import { readMomentTime } from "./MomentClock.ts"
import { replay, type ReplayError } from "./Replay.ts"
import { type Moment, restoreMoment, spanOfAll, withData } from "./Restoring.ts"
import type { Uploaded } from "./SnapshotUpload.ts"

export interface Rewound {
  readonly oldClusterId: string
  /** The moment whose state the chain has now. */
  readonly revision: number
  readonly at: number | null
  /** The last revision before the change, which can still be restored. */
  readonly undoRevision: number
}

type RewindError = ReplayError | MalformedSnapshot | StartError

/** A cluster that still runs may win the next number a few times. */
const attempts = 10

/** Appends the record, and returns the one before it. */
const publish = Effect.fnUntraced(function*(
  chain: Chain,
  first: Link,
  clusterId: Head["clusterId"],
  { base, mark }: Uploaded
): Effect.fn.Return<Link, ChainError> {
  let before = first
  for (let left = attempts;; left--) {
    const tail = yield* withData(chain, yield* chain.readTail)
    if (tail.clusterId === clusterId || tail.ancestors.includes(clusterId)) return before
    // A floor beyond the upload means that it may have been pruned.
    if (
      left === 0 || tail.clusterId !== first.clusterId || tail.reached >= mark.revision || tail.floor.from > base.from
    ) {
      const message = `cluster ${tail.clusterId} has written to ${chain.bucket.url} meanwhile: stop it, and try again`
      return yield* new ChainUnusable({ message })
    }
    before = tail
    // Without `takeoverMs`, the next cluster trusts none of the restored locks, and waits for the longest lease.
    const head = withBase(headOfEpoch(tail, clusterId, null, mark.revision), base, mark)
    const mayStillServe = tail.standing === "open" || tail.mayStillServe === true
    yield* chain.append({ ...head, standing: "dead", mayStillServe, leaseMs: tail.leaseMs })
  }
})

const rewind = Effect.fnUntraced(function*(
  chain: Chain,
  moment: Moment,
  scratch: Scratch
): Effect.fn.Return<Pick<Rewound, "at" | "revision"> & { readonly before: Link }, RewindError, Scope.Scope> {
  const { at, header, pieces, revision } = yield* restoreMoment(chain, moment, yield* scratch)
  const tail = yield* withData(chain, yield* chain.readTail)
  const nowMs = yield* readMomentTime(yield* Clock.Clock, chain.bucket)
  const beginning = { nowMs, minRevision: aboveLostWrites(tail), chance: yield* drawChance }
  // The new log begins at the new revision. The next cluster would add an `origin` to that index, and so double it.
  const { origin: _, ...membership } = header.membership
  const into = { ...beginning, clusterId: yield* drawClusterId, membership, keepsLeases: true }
  const renewal = new SnapshotRenewal(into)
  const convert = (step: () => ReadonlyArray<Uint8Array>): Stream.Stream<Uint8Array, MalformedSnapshot> =>
    Stream.fromIterableEffect(Effect.try({ try: step, catch: (cause) => cause as MalformedSnapshot }))
  const renewed = Stream.flatMap(pieces, (piece) => convert(() => renewal.push(piece)))
  const parts = yield* uploadParts(chain, tail.number + 1, Stream.concat(renewed, convert(() => renewal.end().rest)))
  const { last: { index }, revision: first } = renewedHeader(header, into)
  const uploaded = { base: { ...parts, index }, mark: { at: nowMs, index, revision: first } }
  return { at, revision, before: yield* publish(chain, tail, into.clusterId, uploaded) }
}, Effect.scoped)

/** The last entries of a killed cluster have no mark, so only a replay tells their revision. */
const findLastRevision = (chain: Chain, link: Link, scratch: Scratch): Effect.Effect<number> => {
  const { base, last, moment } = link
  if (base === null || last.index <= moment.index) return Effect.succeed(moment.revision)
  return Effect.scoped(Effect.flatMap(scratch, (store) => replay(chain, spanOfAll(link, base), store))).pipe(
    Effect.map(({ machine }) => machine.revision),
    // The chain has been changed, so the caller must learn of that.
    Effect.catch(({ message }) =>
      Effect.as(
        Effect.logWarning(`the writes after revision ${moment.revision} cannot be read: ${message}`),
        moment.revision
      )
    )
  )
}

/** If the moment cannot be restored, nothing is changed. */
export const rewindChain = Effect.fnUntraced(function*(
  chain: Chain,
  moment: Moment,
  scratch: Scratch
): Effect.fn.Return<Rewound, RewindError> {
  const { before, ...rewound } = yield* rewind(chain, moment, scratch)
  return { ...rewound, oldClusterId: before.clusterId, undoRevision: yield* findLastRevision(chain, before, scratch) }
})

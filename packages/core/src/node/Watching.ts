/** `DistKv.watch` on a running node. */
import { Effect, Exit, Option, Scope, Stream } from "effect"
import type { ServedWatch } from "../DirectCalls.ts"
import type { DistKv, EntriesOptions, WatchMessage, WatchOptions, WatchRange } from "../DistKv.ts"
import { Compacted, InvalidRequest, type ReadError } from "../DistKvError.ts"
import type { Revision } from "../domain/Position.ts"
import type { Watcher } from "../raft/watches/Watcher.ts"
import type { RangeCopy } from "../RangeCopy.ts"
import { answered } from "./Answers.ts"
import { whenAllKnow } from "./FeatureWait.ts"
import type { RaftNode } from "./RaftNode.ts"
import { type CheckedWatch, watchOf } from "./WatchRequests.ts"

type WatchError = Compacted | ReadError
type Messages = readonly [WatchMessage, ...Array<WatchMessage>]

/** The calls that read the present entries. */
interface Reads {
  readonly getMany: DistKv["Service"]["getMany"]
  readonly copy: (options: EntriesOptions) => Effect.Effect<RangeCopy, WatchError, Scope.Scope>
}

/** Waits for a leader, or for the upgrade of the last member, as long as other calls do. */
const patienceMs = 5000

/** `isRemote` is true for a consumer that can go on at another node: its watch ends if this one has no leader. */
export const watchOver =
  (node: RaftNode, reads: Reads, isRemote: boolean) =>
  (range: WatchRange, options?: WatchOptions, served: ServedWatch = {}): Stream.Stream<WatchMessage, WatchError> => {
    const watch = watchOf(range, options)
    return watch instanceof InvalidRequest
      ? Stream.fail(watch)
      : Stream.unwrap(begin(node, reads, watch, isRemote, served))
  }

const begin = Effect.fnUntraced(function*(
  node: RaftNode,
  reads: Reads,
  watch: CheckedWatch,
  isRemote: boolean,
  { stream, timeout = patienceMs }: ServedWatch
): Effect.fn.Return<Stream.Stream<WatchMessage, WatchError>, WatchError, Scope.Scope> {
  const refusal = node.refusal()
  if (refusal !== null) return yield* refusal
  const { machine } = node.state
  let left = timeout
  if (watch.previous) {
    // Before all members keep the past, events lack the entries that they replaced.
    left = yield* whenAllKnow(node, "past", timeout)
    if (!machine.hasPast) return yield* keepsNoPast
  }
  const copyScope = yield* Scope.fork(yield* Effect.scope)
  let copy = watch.initial ? yield* Scope.provide(presentOf(reads, watch, left), copyScope) : null
  const { compactRevision, revision } = machine.counters
  const since = watch.sinceRevision ?? ((copy?.revision ?? revision) + 1) as Revision
  if (since <= compactRevision) return yield* answered(() => new Compacted({ compactRevision }))
  const { watches } = node.state
  const { interval, previous, wanted } = watch
  const watcher = yield* Effect.acquireRelease(
    Effect.sync(() => watches.open({ interval, wanted, previous, since, isRemote, stream })),
    (opened) => Effect.sync(() => watches.close(opened))
  )
  const started = Stream.make<[WatchMessage]>({ _tag: "Started", revision: copy?.revision ?? revision })
  const changes = Stream.fromPull(Effect.succeed(nextOf(node, watcher, watch.progressMs)))
  const all = Stream.concat(started, changes)
  if (copy === null) return all
  // The watch may go on for days, and must keep neither the file of the copy nor its entries.
  const release = Effect.suspend(() => {
    copy = null
    return Scope.close(copyScope, Exit.void)
  })
  return Stream.concat(Stream.ensuring(Stream.suspend(() => pagesOf(copy!)), release), all)
})

const keepsNoPast = new InvalidRequest({
  message: "the storage of this node cannot read replaced entries, so a watch here has no previous ones"
})

/** The entries as of one revision. */
const presentOf = (
  { copy, getMany }: Reads,
  { present }: CheckedWatch,
  timeout: number
): Effect.Effect<RangeCopy, WatchError, Scope.Scope> =>
  typeof present !== "string"
    ? copy({ ...present, timeout })
    : Effect.map(getMany([present], { timeout }), ({ entries, revision }) => ({
      revision,
      entries: Stream.fromIterable(entries.filter((entry) => entry !== null))
    }))

/** There is always a page, so that a consumer knows that the range is empty. */
const pagesOf = ({ entries, revision }: RangeCopy): Stream.Stream<WatchMessage, WatchError> => {
  let isEmpty = true
  const pages = Stream.mapArray(entries, (some): Messages => {
    isEmpty = false
    return [{ _tag: "Present", revision, entries: some }]
  })
  return Stream.concat(
    pages,
    Stream.suspend(() =>
      isEmpty ? Stream.make<[WatchMessage]>({ _tag: "Present", revision, entries: [] }) : Stream.empty
    )
  )
}

/** The next changes, for a stream. They stay with the watcher until they are taken, so none can get lost. */
const nextOf = (
  node: RaftNode,
  watcher: Watcher,
  progressMs: number | null
): Effect.Effect<Messages, WatchError> => {
  const { watches } = node.state
  const news = Effect.callback<void>((resume) => {
    watches.ask(watcher, () => resume(Effect.void))
    return Effect.sync(() => {
      watcher.notify = null
    })
  })
  const taken = Effect.suspend((): Effect.Effect<Messages, WatchError> => {
    const [first, ...others] = watcher.takeChanges()
    if (first !== undefined) return Effect.succeed([first, ...others])
    return Effect.fail(watches.failureOf(watcher)!)
  })
  if (progressMs === null) return Effect.andThen(news, taken)
  const next: Effect.Effect<Messages, WatchError> = Effect.flatMap(
    Effect.timeoutOption(news, progressMs),
    (noted) => {
      if (Option.isSome(noted) || watcher.hasChanges) return taken
      const revision = hasContact(node) ? watches.deliveredUpTo(watcher) : null
      return revision === null ? next : Effect.succeed<Messages>([{ _tag: "Progress", revision }])
    }
  )
  return next
}

/** True if this node leads, or has heard from its leader less than an election timeout ago. */
const hasContact = ({ state: { election, leader, parts, role } }: RaftNode): boolean =>
  role === "Leader" || (leader !== null && parts.clock() - election.leaderContactAt < parts.electionTimeout)

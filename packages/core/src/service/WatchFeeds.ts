/** The watches of a running node: how they begin, and how a consumer gets their changes. */
import { Array as Arr, Effect, type Scope, Stream } from "effect"
import type { DirectCalls, ServedWatch, WatchFeed } from "../DirectCalls.ts"
import type { DistKv, EntriesOptions, WatchMessage, WatchRange } from "../DistKv.ts"
import { Compacted, InvalidRequest, type ReadError } from "../DistKvError.ts"
import { defaultTimeoutMs } from "../domain/Milliseconds.ts"
import type { Revision } from "../domain/Position.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import type { Watcher } from "../raft/watches/Watcher.ts"
import type { RangeCopy } from "../RangeCopy.ts"
import { answered } from "../requests/Answers.ts"
import { type CheckedWatch, watchOf } from "../requests/WatchChecks.ts"
import { awaitAppliedFloor } from "./FloorWait.ts"
import { checkResumePoint } from "./ResumePoint.ts"

type WatchError = Compacted | ReadError
type Messages = readonly [WatchMessage, ...Array<WatchMessage>]

/** The calls that read the present entries. */
interface Reads extends Pick<DistKv["Service"], "getMany" | "list"> {
  /** A linearizable read of nothing. */
  readonly applied: (timeoutMs: number) => Effect.Effect<unknown, ReadError>
  readonly copy: (options: EntriesOptions) => Effect.Effect<RangeCopy, WatchError, Scope.Scope>
}

interface Source {
  readonly node: RaftNode
  readonly reads: Reads
  readonly isRemote: boolean
  readonly share: object | undefined
}

/** `isRemote` is true for a consumer that can continue at another node: its watch ends if this one has no leader. */
export const makeFeeds = (
  node: RaftNode,
  reads: Reads,
  isRemote: boolean,
  share: object | undefined
): DirectCalls["feed"] => {
  const source = { node, reads, isRemote, share }
  return (range, options, served = {}) => {
    const watch = watchOf(range, options)
    return watch instanceof InvalidRequest ? watch : new Feed(source, range, watch, served)
  }
}

class Feed implements WatchFeed {
  private readonly source: Source
  private readonly range: WatchRange
  private readonly watch: CheckedWatch
  private readonly served: ServedWatch
  /** Null until the watch has begun. */
  private watcher: Watcher | null = null
  private isClosed = false

  constructor(source: Source, range: WatchRange, watch: CheckedWatch, served: ServedWatch) {
    this.source = source
    this.range = range
    this.watch = watch
    this.served = served
  }

  get progressMs(): number | null {
    return this.watch.progressMs
  }

  begin(): Stream.Stream<WatchMessage, WatchError> {
    const { range, source, served, watch } = this
    let revision = 0 as Revision
    const present = Effect.flatMap(prepare(source, range, watch, served), (copy) => {
      revision = copy?.revision ?? source.node.state.machine.revision
      const failure = this.open(watch.sinceRevision ?? (revision + 1) as Revision)
      return failure === null
        ? Effect.succeed(copy === null ? Stream.empty : toPresentMessages(copy))
        : Effect.fail(failure)
    })
    // The scope of the copy ends with its pages. The watch may last for days, and must not keep the file.
    return Stream.concat(Stream.unwrap(present), Stream.sync((): WatchMessage => ({ _tag: "Started", revision })))
  }

  ask(notify: () => void): void {
    if (!this.isClosed) this.source.node.watches.ask(this.watcher!, notify)
  }

  withdraw(): void {
    this.watcher!.notify = null
  }

  take(): Messages | WatchError {
    const changes = this.watcher!.takeChanges()
    if (Arr.isReadonlyArrayNonEmpty(changes)) return changes
    const { watches } = this.source.node
    return watches.failureOf(this.watcher!) ?? [{ _tag: "Progress", revision: watches.deliveredUpTo(this.watcher!)! }]
  }

  progress(): WatchMessage | null {
    const { node } = this.source
    const revision = hasContact(node) ? node.watches.deliveredUpTo(this.watcher!) : null
    return revision === null ? null : { _tag: "Progress", revision }
  }

  reached(): number | null {
    return this.source.node.watches.deliveredUpTo(this.watcher!)
  }

  demand(revision: number): void {
    this.source.node.watches.demand(this.watcher!, revision)
  }

  catchUp(): Effect.Effect<number> {
    const { node, reads } = this.source
    return Effect.map(awaitCommitted(node, reads), () => node.state.machine.revision)
  }

  close(): void {
    this.isClosed = true
    if (this.watcher !== null) this.source.node.watches.close(this.watcher)
  }

  private open(since: Revision): WatchError | null {
    const { node, share } = this.source
    const { compactRevision } = node.state.machine.counters
    if (since <= compactRevision) return answered(() => new Compacted({ compactRevision }))
    const { interval, previous, wanted } = this.watch
    const { isLocal = false, isRelayed, stream } = this.served
    const isRemote = this.source.isRemote && !isLocal
    if (this.isClosed) return null
    this.watcher = node.watches.open({ interval, wanted, previous, since, isRemote, isRelayed, stream, share })
    return null
  }
}

/** Waits until the watch can begin. Returns the present entries if it asks for them. */
const prepare = Effect.fnUntraced(function*(
  { node, reads }: Source,
  range: WatchRange,
  watch: CheckedWatch,
  { isFresh = false, resumedAt = 0, timeout = defaultTimeoutMs }: ServedWatch
): Effect.fn.Return<RangeCopy | null, WatchError, Scope.Scope> {
  const refusal = node.refusal()
  if (refusal !== null) return yield* refusal
  let left = timeout
  if (resumedAt > node.state.machine.revision) {
    const { clock } = node.state.parts
    const deadline = clock() + timeout
    yield* checkResumePoint(reads, range, { resumedAt, timeout })
    left = Math.max(1, deadline - clock())
  }
  if (watch.previous) {
    left = yield* awaitAppliedFloor(node, left)
    if (!node.state.machine.hasPast) return yield* keepsNoPast
  }
  if (isFresh && watch.sinceRevision === null && node.state.role === "Follower") yield* awaitCommitted(node, reads)
  return watch.initial ? yield* readPresent(reads, watch, left) : null
})

/** A watch is correct without this, only later. So it goes on if no leader answers. */
const awaitCommitted = (node: RaftNode, reads: Reads): Effect.Effect<void> =>
  hasContact(node) ? Effect.ignore(reads.applied(node.state.parts.electionTimeout)) : Effect.void

const keepsNoPast = new InvalidRequest({
  message: "the storage of this node cannot read replaced entries, so a watch here has no previous ones"
})

/** The entries as of one revision. */
const readPresent = (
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
const toPresentMessages = ({ entries, revision }: RangeCopy): Stream.Stream<WatchMessage, WatchError> => {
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

/** True if this node leads, or has heard from its leader less than an election timeout ago. */
const hasContact = ({ state: { election, leader, parts, role } }: RaftNode): boolean =>
  role === "Leader" || (leader !== null && parts.clock() - election.leaderContactAt < parts.electionTimeout)

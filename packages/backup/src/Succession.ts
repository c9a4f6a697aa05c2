/**
 * What a node without a cluster may do, given the chain in its bucket.
 *
 * Invariants: a bucket that does not answer never counts as empty. No empty store is founded over a chain with data. An
 * open chain is taken over only after the silence that its cluster has promised to respect.
 */
import type { ClusterId, LogIndex, Term } from "@distkv/core"
import {
  type BucketFounder,
  chooseOrigin,
  encodeCommand,
  foundedClusterId,
  stamp,
  type Verdict
} from "@distkv/core/internal/backup"
import { Effect } from "effect"
import type { Chain, ChainError } from "./chain/Chain.ts"
import { headOfEpoch, type Link } from "./chain/Record.ts"
import { aboveLostWrites, beginEpoch, type EpochParts, hasMoved, isEmpty, soleMembership } from "./Epoch.ts"
import { Problem } from "./Problem.ts"
import { findTakeoverMs, howToDeclareDead, idleLookMs, lookEveryMs, Silence } from "./Silence.ts"
import { describeSilence, StartWaits } from "./StartWaits.ts"

/** In election timeouts: the time for a restored cluster to begin, and for the first replica to restore. */
const yieldsFor = { claim: 5, first: 30 }
const afterFailureMs = 2000
/** By this time, a leader that reaches the bucket has seen that it was declared dead (I153). */
const noticeMs = idleLookMs + 1000

const withoutPeers = "this node has no peers, so it is not ready before its predecessor has stopped. If the platform " +
  "waits for it first, give both peers and a secret: they then hand over"

interface Finding {
  readonly tail: Link | null
  /** Null if the chain is free. */
  readonly obstacle: string | null
}

export class Succession implements BucketFounder {
  private readonly parts: EpochParts
  private readonly chain: Chain
  private readonly problem: Problem
  private readonly failures: Problem
  private readonly waits: StartWaits
  private readonly silence = new Silence()
  private silentMs = 0
  private last: { readonly verdict: Verdict; readonly until: number } | null = null
  private freeSince: number | null = null
  private tail: Link | null = null
  leastOrigin = 0

  constructor(parts: EpochParts, chain: Chain, problem: Problem) {
    this.parts = parts
    this.chain = chain
    this.problem = problem
    this.waits = new StartWaits(parts.node.state.parts.clock)
    this.failures = new Problem(parts.node.state.parts.clock)
  }

  get isFree(): boolean {
    return this.freeSince !== null
  }

  beginsTooLow(clusterId: ClusterId, origin: number | undefined): boolean {
    const { leastOrigin, tail } = this
    // A claim raises the least origin only for other clusters.
    const isItsClaim = tail?.clusterId === clusterId && tail.term === 0 && tail.standing === "open"
    return origin !== undefined && origin < (isItsClaim ? tail.reached : leastOrigin)
  }

  /** True for a record with which this node began a cluster that it then did not enter. */
  private isOwnClaim({ clusterId, term }: Link): boolean {
    return term === 0 && clusterId === foundedClusterId(soleMembership(this.parts.node, null))
  }

  private findObstacle(tail: Link): string | null {
    const { node, takeoverMs } = this.parts
    const { url } = this.chain.bucket
    const stopMs = tail.mayStillServe === true ? noticeMs : 0
    if (this.silentMs < stopMs) {
      return `the cluster of ${url} was declared dead, and gets ${noticeMs / 1000} s to notice that`
    }
    // Without data, no state can carry the wait for its leases.
    const leaseMs = tail.base === null ? tail.leaseMs : 0
    if (tail.standing === "dead" && this.silentMs < stopMs + leaseMs) {
      return `the cluster of ${url} ended before its first snapshot, and its locks may be held for ` +
        `${leaseMs / 1000} s. If their holders have stopped, another prefix starts at once`
    }
    if (tail.standing === "sealed" || tail.standing === "dead" || this.isOwnClaim(tail)) return null
    const isQuiet = this.silentMs >= yieldsFor.claim * node.state.parts.electionTimeout
    if (tail.standing === "claimed") return isQuiet ? null : `another replica has just restored ${url}`
    const alive = `cluster ${tail.clusterId} has not sealed its backup in ${url}, so it may be alive`
    const agreedMs = findTakeoverMs(tail, takeoverMs)
    // A cluster that has just written, as at its founding, must not be proposed for replacement.
    if (agreedMs === null) return isQuiet ? `${alive}. ${howToDeclareDead(this.chain.bucket)}` : alive
    const waitMs = agreedMs + leaseMs
    return this.silentMs >= waitMs ? null : `${alive}; it is replaced after ${waitMs / 1000} s of silence`
  }

  private readonly look: Effect.Effect<Finding, ChainError> = Effect.gen({ self: this }, function*() {
    const { clock } = this.parts.node.state.parts
    yield* this.chain.probe
    const before = clock()
    const tail = yield* this.chain.readTail
    this.tail = tail
    if (tail === null) return { tail, obstacle: null }
    // A cluster can serve, and end, before its first snapshot.
    if (tail.reached > 0) this.leastOrigin = aboveLostWrites(tail)
    else if (!this.isOwnClaim(tail) || tail.ancestors.length > 0) this.leastOrigin = 1
    this.silentMs = this.silence.note(tail, before, clock())
    return { tail, obstacle: this.findObstacle(tail) }
  })

  private readonly decide = Effect.fnUntraced({ self: this }, function*(
    this: Succession,
    expect: number | null,
    isFirst: boolean
  ) {
    const { clock, electionTimeout } = this.parts.node.state.parts
    const { obstacle, tail } = yield* this.waits.during(describeSilence(this.chain), this.look)
    this.freeSince = obstacle === null ? this.freeSince ?? clock() : null
    const needsPeers = obstacle !== null && expect === null && tail?.standing === "open"
    const waiting = needsPeers ? `${withoutPeers}. The ${obstacle}` : obstacle
    if (tail?.base == null || this.freeSince === null) return { mayFound: tail?.base == null, waiting }
    const restoring = `the backup in ${this.chain.bucket.url} is being restored`
    if (isFirst || clock() >= this.freeSince + yieldsFor.first * electionTimeout) {
      const isUnsealed = tail.standing === "dead" || (tail.standing === "open" && !this.isOwnClaim(tail))
      const { replica } = this.parts.node.state
      // The replica's own round reports only after the restore, which may take minutes.
      if (replica !== null) replica.report = { ...replica.report, waiting: restoring }
      this.problem.text = restoring
      const epoch = beginEpoch(this.parts, { tail: { ...tail, base: tail.base }, expect, isUnsealed })
      yield* this.waits.during(`${restoring}; its snapshot has ${Math.ceil(tail.base.bytes / 2 ** 20)} MiB`, epoch)
    }
    return { mayFound: false, waiting: restoring }
  })

  readonly consult = Effect.fnUntraced({ self: this }, function*(
    this: Succession,
    expect: number | null,
    isFirst: boolean
  ): Effect.fn.Return<Verdict> {
    const { parts: { node }, problem } = this
    const { clock } = node.state.parts
    if (this.last !== null && (clock() < this.last.until || !isEmpty(node))) return this.last.verdict
    const decided = yield* Effect.result(this.decide(expect, isFirst))
    const verdict = decided._tag === "Success"
      ? decided.success
      : { mayFound: false, waiting: `no cluster is founded without its backup: ${decided.failure.message}` }
    if (decided._tag === "Failure" && decided.failure._tag !== "BucketFailed" && decided.failure !== hasMoved) {
      yield* this.failures.note("the backup has not been restored", decided.failure)
    }
    problem.text = verdict.waiting
    this.last = { verdict, until: clock() + (decided._tag === "Success" ? lookEveryMs : afterFailureMs) }
    return verdict
  })

  readonly readHolder: Effect.Effect<ClusterId | null, string> = Effect.mapBoth(this.look, {
    onFailure: ({ message }) => message,
    onSuccess: ({ tail }) => tail?.standing === "open" ? tail.clusterId : null
  })

  readonly claim = (clusterId: ClusterId, origin?: number): Effect.Effect<void, string> =>
    Effect.gen({ self: this }, function*() {
      const { obstacle, tail } = yield* this.look
      const reached = origin ?? 0
      const isClaimed = (link: Link | null) => link?.clusterId === clusterId && link.reached >= reached
      if (isClaimed(tail) && tail?.standing === "open") return null
      if (tail?.base != null || obstacle !== null) return obstacle ?? "the bucket has data"
      if (this.beginsTooLow(clusterId, origin)) return "an earlier cluster has had higher revisions"
      const head = headOfEpoch(tail, clusterId, this.parts.takeoverMs, reached)
      const last = (yield* this.chain.append(head)) ?? (yield* this.chain.readTail)
      return isClaimed(last) ? null : "another cluster has claimed the bucket"
    }).pipe(
      Effect.mapError(({ message }) => message),
      Effect.flatMap((refusal) => refusal === null ? Effect.void : Effect.fail(refusal))
    )

  readonly bootstrap: Effect.Effect<void> = Effect.gen({ self: this }, function*() {
    const { node } = this.parts
    while (isEmpty(node)) {
      const { mayFound, waiting } = yield* this.consult(null, true)
      // Only the first cluster of a bucket begins at revision 1.
      const origin = this.leastOrigin === 0 ? 0 : yield* chooseOrigin(this.leastOrigin)
      const membership = { ...soleMembership(node, null), ...(origin !== 0 && { origin }) }
      const clusterId = foundedClusterId(membership)
      const refusal = mayFound
        ? yield* Effect.match(this.claim(clusterId, origin), { onFailure: String, onSuccess: () => null })
        : ""
      if (refusal === null) {
        const founding = stamp(encodeCommand({ _tag: "Configure", membership }), 1 as Term, 1 as LogIndex)
        return node.offer({ _tag: "Enter", clusterId, founding })
      }
      if (mayFound) this.problem.text = waiting ?? refusal
      yield* Effect.sleep(lookEveryMs)
      // A replica with peers logs its report instead.
      if (isEmpty(node)) yield* this.waits.warn(waiting ?? refusal)
    }
  })
}

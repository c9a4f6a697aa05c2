/**
 * Founding: empty replicas agree on the first membership of their cluster, by one instance of Paxos ("Paxos Made
 * Simple", §2.2) whose quorum is every discovered address.
 *
 * A founder gets the promise of all, and proposes the membership that was accepted last, or else one of its own. Once
 * all have accepted, the voters write it as the first entry of their logs, and elect a leader. A founder that vanishes
 * blocks nothing: the next one has a higher ballot, and continues its work.
 *
 * Invariant: if any two sets of discovered addresses have one replica in common that keeps its disk, only one
 * membership is ever accepted by a whole set, unless a bucket decides between them. A member of a cluster promises and
 * accepts nothing. Nor does a replica with `voter: false`, which counts as in none of the sets.
 */
import { Effect, Random } from "effect"
import { type Address, type Ballot, type ClusterId, compareBallots, type Pledge } from "../domain/Identity.ts"
import { findMember, foundedClusterId, type Membership } from "../domain/Membership.ts"
import type { BucketFounder } from "../node/BackupHook.ts"
import { chooseOrigin } from "../node/Origin.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { isQuorum } from "../raft/rules/Quorum.ts"
import type { Answering } from "./Answering.ts"
import type { Question } from "./Meeting.ts"
import { isIgnoredByFounders, readPresence } from "./Presence.ts"
import { describeTooFew, findObstacle, listAccepted, propose } from "./Proposal.ts"
import { type Answer, type Survey, unreadableReply } from "./Survey.ts"

/**
 * Replicas wait for the one with the lowest incarnation, so that ballots rarely collide. They wait for this many
 * election timeouts, or durations of a meeting if those are longer, and anew after each step of another founder.
 */
const yieldsFor = 3

/**
 * In election timeouts. With a bucket, replicas wait this long for the expected number, and ephemeral ones for
 * silent addresses. After that the bucket's conditional write alone keeps them from founding twice (I148).
 */
const waitsFor = { more: 2, missing: 5 }

const isBallot = (given: Ballot | undefined, ballot: Ballot): boolean =>
  given !== undefined && compareBallots(given, ballot) === 0

const isIn = (membership: Membership, { from }: Answer): boolean =>
  findMember(membership, from.id)?.incarnation === from.incarnation

const hasQuorum = (membership: Membership, answers: ReadonlyArray<Answer>): boolean =>
  isQuorum(membership, (id) => answers.some((one) => one.from.id === id && isIn(membership, one)))

export class Founding {
  private readonly node: NodeState
  private readonly survey: Survey
  private readonly answering: Answering
  private readonly bucket: BucketFounder | null
  /** The time of the next attempt (milliseconds, monotonic); null while there is an obstacle. */
  private dueAt: number | null = null
  /** This replica's own pledge at the last step. */
  private pledge: Pledge | null = null
  /** The first membership, if this replica has seen all accept it. */
  private founded: Membership | null = null
  /** The last proposal for which this replica has tried to claim the bucket. */
  private claimed: Membership | undefined

  constructor(node: NodeState, survey: Survey, answering: Answering, bucket: BucketFounder | null) {
    this.bucket = bucket
    this.node = node
    this.survey = survey
    this.answering = answering
  }

  /** Founds or restores a cluster if the time has come. Returns what this replica waits for. */
  step(expect: number): Effect.Effect<string> {
    const { bucket, node: { introduction, parts }, survey } = this
    if (bucket === null) return this.found(expect)
    if (!survey.hasTriedAll) return Effect.succeed("this replica is looking for its peers")
    const isFirst = survey.present.every(({ from }) => from.expect === null || from.incarnation >= parts.incarnation)
    if (introduction === null) {
      const missing = survey.missing(true).map(({ address, reason }) => `; ${address}: ${reason}`).join("")
      return Effect.succeed(`this replica has not found its own address among its peers${missing}`)
    }
    return Effect.flatMap(
      bucket.consult(expect, isFirst),
      ({ mayFound, waiting }) => Effect.map(mayFound ? this.found(expect) : Effect.succeed(""), (own) => waiting ?? own)
    )
  }

  /**
   * False if this replica has accepted another cluster's proposal, and the bucket does not say that this one holds it.
   * A member of this one may then have entered it on late news, after it was declared dead (I149).
   */
  mayEnter(clusterId: ClusterId): Effect.Effect<boolean, string> {
    const { answering: { accepted }, bucket } = this
    if (bucket === null || accepted === undefined || foundedClusterId(accepted) === clusterId) {
      return Effect.succeed(true)
    }
    return Effect.map(bucket.readHolder, (holder) => holder === clusterId)
  }

  private readonly found = Effect.fnUntraced(
    { self: this },
    function*(this: Founding, expect: number): Effect.fn.Return<string> {
      const { node, survey } = this
      const { clock, electionTimeout, incarnation } = node.parts
      const missing = survey.missing(true).filter(({ reason }) => !this.skipsMissing || reason === unreadableReply)
        .map((one) => `${one.address} (${one.reason})`)
      const answers = [yield* this.askSelf({ _tag: "Greet" }), ...survey.answers.filter(this.takesPart)]
      const tooFew = this.bucket === null ? describeTooFew(answers, expect) : null
      const obstacle = missing.length > 0
        ? `no answer from ${missing.join(", ")}${tooFew === null ? "" : `, so ${tooFew}`}`
        : this.findObstacle(answers, expect)
      if (obstacle !== null) {
        this.dueAt = null
        return `no cluster can be founded yet: ${obstacle}`
      }
      const isFirst = answers.every(({ from }) => from.incarnation >= incarnation)
      const drawPause = Effect.map(
        Random.next,
        (chance) => Math.max(electionTimeout, survey.slowestMs) * (chance + (isFirst ? 0 : yieldsFor))
      )
      const pledge = answers[0]?.pledge ?? null
      if (pledge !== this.pledge && pledge?.promised.by !== incarnation) this.dueAt = clock() + (yield* drawPause)
      this.pledge = pledge
      this.dueAt ??= clock() + (isFirst ? 0 : yield* drawPause)
      if (clock() >= this.dueAt) {
        yield* Effect.catch(this.attempt(answers, expect), (reason) => Effect.logDebug(`founding failed: ${reason}`))
        this.dueAt = clock() + electionTimeout / 2 + (yield* drawPause)
      }
      return this.describeWait(answers)
    }
  )

  private readonly takesPart = ({ from }: Answer): boolean => !isIgnoredByFounders(this.node, from)

  private hasWaited(timeouts: number): boolean {
    const { election, parts } = this.node
    return parts.clock() - election.startedAt >= timeouts * parts.electionTimeout
  }

  /** A silent peer with a volume may have data that the bucket lacks, so only ephemeral replicas go on without it. */
  private get skipsMissing(): boolean {
    return this.bucket !== null && this.node.replica?.ephemeral === true && this.hasWaited(waitsFor.missing)
  }

  private findObstacle(answers: ReadonlyArray<Answer>, expect: number): string | null {
    const [obstacle, tooFew] = [findObstacle(answers, expect), describeTooFew(answers, expect)]
    if (obstacle !== null || tooFew === null || this.bucket === null) return obstacle ?? tooFew
    return this.hasWaited(waitsFor.more) ? null : "this replica waits a moment for others"
  }

  private describeWait(answers: ReadonlyArray<Answer>): string {
    const { founded } = this
    if (founded === null || answers.some((one) => isIn(founded, one))) return "the replicas are founding a cluster"
    return `a cluster was founded with the voters ${
      founded.members.map(({ id }) => id).join(", ")
    }, but none of them ` +
      "is found. Start them. If their disks are lost, stop all replicas, empty their directories and start them again"
  }

  private readonly attempt = Effect.fnUntraced({ self: this }, function*(
    this: Founding,
    known: ReadonlyArray<Answer>,
    expect: number
  ): Effect.fn.Return<void, string> {
    const addresses = this.skipsMissing ? this.survey.answers.map(({ address }) => address) : this.survey.addresses
    const round = 1 + Math.max(this.answering.round, ...known.map(({ pledge }) => pledge?.promised.round ?? 0))
    const ballot = { round, by: this.node.parts.incarnation }
    const promises = yield* this.askAll(addresses, { _tag: "Prepare", ballot })
    if (!promises.every(({ pledge }) => isBallot(pledge?.promised, ballot))) {
      return yield* Effect.fail("not all promised")
    }
    const obstacle = this.findObstacle(promises, expect)
    if (obstacle !== null) return yield* Effect.fail(obstacle)
    const accepted = yield* this.chooseAccepted(promises)
    const membership = accepted !== undefined && !this.mayReplace(accepted, promises)
      ? accepted
      : propose(promises, expect, yield* chooseOrigin(this.bucket?.leastOrigin ?? 0))
    const votes = yield* this.askAll(addresses, { _tag: "Accept", ballot, membership })
    // An address may belong to another replica by now.
    const hasAccepted = ({ from, pledge }: Answer, place: number) =>
      isBallot(pledge?.accepted?.ballot, ballot) && from.incarnation === promises[place]?.from.incarnation
    if (votes.length < promises.length || !votes.every(hasAccepted)) return yield* Effect.fail("not all accepted")
    // The bucket may have become free since the last look, and a cluster without a quorum would hold it for good.
    if (this.bucket !== null && !hasQuorum(membership, votes)) return yield* Effect.fail("most voters are not found")
    this.claimed = membership
    if (this.bucket !== null) yield* this.bucket.claim(foundedClusterId(membership), membership.origin)
    if (this.founded === null) {
      yield* Effect.logInfo(`founding a cluster with the voters ${membership.members.map(({ id }) => id).join(", ")}`)
    }
    this.founded = membership
    yield* this.askAll(addresses, { _tag: "Founded", membership })
  })

  /**
   * Replicas that have not discovered each other can accept rival proposals. The one that holds the bucket then goes
   * before those of later ballots, which could never claim it.
   */
  private chooseAccepted(promises: ReadonlyArray<Answer>): Effect.Effect<Membership | undefined, string> {
    const { bucket, claimed } = this
    const accepted = listAccepted(promises)
    const all = claimed === undefined ? accepted : [claimed, ...accepted]
    if (bucket === null || new Set(all.map(foundedClusterId)).size < 2) return Effect.succeed(accepted.at(-1))
    return Effect.map(
      bucket.readHolder,
      (holder) => all.findLast((one) => foundedClusterId(one) === holder) ?? accepted.at(-1)
    )
  }

  /**
   * A bucket lets only one cluster begin, whatever was accepted. So a proposal may be replaced if the bucket never
   * takes it, because it begins too low, or if the bucket is free and the proposal has lost most of its voters.
   */
  private mayReplace(accepted: Membership, promises: ReadonlyArray<Answer>): boolean {
    const { bucket } = this
    if (bucket === null) return false
    if (bucket.beginsTooLow(foundedClusterId(accepted), accepted.origin)) return true
    return bucket.isFree && !hasQuorum(accepted, promises)
  }

  /** Asks this replica, then all addresses. Fails if one of them does not answer. */
  private readonly askAll = Effect.fnUntraced({ self: this }, function*(
    this: Founding,
    addresses: ReadonlyArray<Address>,
    question: Question
  ): Effect.fn.Return<ReadonlyArray<Answer>, string> {
    const own = yield* this.askSelf(question)
    const ask = (address: Address) => Effect.result(this.survey.ask(address, question))
    const others = yield* Effect.forEach(addresses, ask, { concurrency: "unbounded" })
    return [own, ...yield* Effect.forEach(others, (result) => Effect.fromResult(result))].filter(this.takesPart)
  })

  private askSelf(question: Question): Effect.Effect<Answer> {
    const { node } = this
    const { publicKey } = node.parts
    return Effect.callback((resume) =>
      this.answering.answer(
        publicKey,
        { from: readPresence(node), question },
        (reply) => resume(Effect.succeed({ ...reply, address: node.address, publicKey, ownAddress: null }))
      )
    )
  }
}

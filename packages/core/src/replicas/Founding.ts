/**
 * Founding: empty replicas agree on the first membership of their cluster, by one instance of Paxos ("Paxos Made
 * Simple", §2.2) whose quorum is every discovered address.
 *
 * A founder gets the promise of all, and proposes the membership that was accepted last, or else one of its own. Once
 * all have accepted, the voters write it as the first entry of their logs, and elect a leader. A founder that vanishes
 * blocks nothing: the next one has a higher ballot, and continues its work.
 *
 * Invariant: if any two sets of discovered addresses have one replica in common that keeps its disk, only one
 * membership is ever accepted by a whole set. A member of a cluster promises and accepts nothing.
 */
import { Effect, Random } from "effect"
import { type Address, type Ballot, compareBallots, type Pledge } from "../domain/Identity.ts"
import { findMember, type Member, type Membership } from "../domain/Membership.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import type { Answering } from "./Answering.ts"
import type { Question } from "./Meeting.ts"
import { readPresence } from "./Presence.ts"
import type { Answer, Survey } from "./Survey.ts"

/**
 * Replicas wait for the one with the lowest incarnation, so that ballots rarely collide. They wait for this many
 * election timeouts, or durations of a meeting if those are longer, and anew after each step of another founder.
 */
const yieldsFor = 3

/** One answer of each replica. A replica may have several addresses. */
const distinct = (
  answers: ReadonlyArray<Answer>
): ReadonlyArray<Answer> => [...new Map(answers.map((answer) => [answer.from.incarnation, answer])).values()]

/** Why these empty replicas, among them this one, cannot found a cluster; null if they can. */
const findObstacle = (answers: ReadonlyArray<Answer>, expect: number): string | null => {
  const other = answers.find(({ from }) => from.expect !== expect)
  if (other !== undefined) {
    return other.from.expect === null
      ? `${other.address} was started without peers, so it founds no cluster`
      : `${other.address} expects ${other.from.expect} voters, but this replica expects ${expect}`
  }
  const replicas = distinct(answers)
  const twin = replicas.find((one) => replicas.some((more) => more !== one && more.from.id === one.from.id))
  if (twin !== undefined) return `several replicas have the id ${twin.from.id}: empty their directories, and set no id`
  if (new Set(replicas.map(({ publicKey }) => publicKey)).size < replicas.length) return "several replicas have one key"
  return replicas.length < expect ? `only ${replicas.length} of ${expect} replicas are known` : null
}

/** The first `expect` replicas are the voters. The others join later. */
const propose = (answers: ReadonlyArray<Answer>, expect: number): Membership => {
  const voters = distinct(answers).slice(0, expect)
  const members = voters.map(({ address, from, publicKey }): Member => ({
    id: from.id,
    incarnation: from.incarnation,
    publicKey,
    address: from.address ?? address,
    http: from.http,
    standing: "voter"
  }))
  return {
    members: members.sort((a, b) => a.id < b.id ? -1 : 1),
    tombstones: [],
    outgoing: null,
    features: answers.reduce((common, { from }) => common & from.features, -1),
    upkeep: { expect, changeCount: 0, changes: [] }
  }
}

/** The membership of the highest ballot that any of them has accepted. */
const findAccepted = (answers: ReadonlyArray<Answer>): Membership | undefined =>
  answers.flatMap(({ pledge }) => pledge?.accepted ?? []).sort((a, b) => compareBallots(a.ballot, b.ballot)).at(-1)
    ?.membership

const isBallot = (given: Ballot | undefined, ballot: Ballot): boolean =>
  given !== undefined && compareBallots(given, ballot) === 0

export class Founding {
  private readonly node: NodeState
  private readonly survey: Survey
  private readonly answering: Answering
  /** The time of the next attempt (milliseconds, monotonic); null while there is an obstacle. */
  private dueAt: number | null = null
  /** This replica's own pledge at the last step. */
  private pledge: Pledge | null = null
  /** The first membership, if this replica has seen all accept it. */
  private founded: Membership | null = null

  constructor(node: NodeState, survey: Survey, answering: Answering) {
    this.node = node
    this.survey = survey
    this.answering = answering
  }

  /** Tries to found a cluster if the time has come. Returns what this replica waits for. */
  readonly step = Effect.fnUntraced(
    { self: this },
    function*(this: Founding, expect: number): Effect.fn.Return<string> {
      const { node, survey } = this
      const { clock, electionTimeout, incarnation } = node.parts
      const missing = survey.missing(true).map(({ address, reason }) => `${address} (${reason})`)
      const answers = [yield* this.askSelf({ _tag: "Greet" }), ...survey.answers]
      const obstacle = missing.length > 0 ? `no answer from ${missing.join(", ")}` : findObstacle(answers, expect)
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

  private describeWait(answers: ReadonlyArray<Answer>): string {
    const { founded } = this
    if (
      founded === null || answers.some(({ from }) => findMember(founded, from.id)?.incarnation === from.incarnation)
    ) {
      return "the replicas are founding a cluster"
    }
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
    const { addresses } = this.survey
    const round = 1 + Math.max(this.answering.round, ...known.map(({ pledge }) => pledge?.promised.round ?? 0))
    const ballot = { round, by: this.node.parts.incarnation }
    const promises = yield* this.askAll(addresses, { _tag: "Prepare", ballot })
    if (!promises.every(({ pledge }) => isBallot(pledge?.promised, ballot))) {
      return yield* Effect.fail("not all promised")
    }
    const obstacle = findObstacle(promises, expect)
    if (obstacle !== null) return yield* Effect.fail(obstacle)
    const membership = findAccepted(promises) ?? propose(promises, expect)
    const votes = yield* this.askAll(addresses, { _tag: "Accept", ballot, membership })
    // An address may belong to another replica by now.
    const hasAccepted = ({ from, pledge }: Answer, place: number) =>
      isBallot(pledge?.accepted?.ballot, ballot) && from.incarnation === promises[place]?.from.incarnation
    if (!votes.every(hasAccepted)) return yield* Effect.fail("not all accepted")
    if (this.founded === null) {
      yield* Effect.logInfo(`founding a cluster with the voters ${membership.members.map(({ id }) => id).join(", ")}`)
    }
    this.founded = membership
    yield* this.askAll(addresses, { _tag: "Founded", membership })
  })

  /** Asks this replica, then all addresses. Fails if one of them does not answer. */
  private readonly askAll = Effect.fnUntraced({ self: this }, function*(
    this: Founding,
    addresses: ReadonlyArray<Address>,
    question: Question
  ): Effect.fn.Return<ReadonlyArray<Answer>, string> {
    const own = yield* this.askSelf(question)
    const ask = (address: Address) => Effect.result(this.survey.ask(address, question))
    const others = yield* Effect.forEach(addresses, ask, { concurrency: "unbounded" })
    return [own, ...yield* Effect.forEach(others, (result) => Effect.fromResult(result))]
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

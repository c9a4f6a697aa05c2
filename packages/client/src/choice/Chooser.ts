/**
 * Chooses the nodes for all calls and streams of one client. It is a plain state machine: links and timers drive it.
 *
 * A call goes to the best node, the leader if it is known. A node that is late is probed. If it is silent, has no
 * leader, or has used its share of the deadline, another node is asked too, and the first answer counts. Slow is not
 * dead, so the earlier attempt stays open. A node that is busy with this client's own excess keeps its calls.
 *
 * Invariants:
 *
 * - A call ends once, at the latest a second after its deadline.
 * - If a node can serve a call that may be repeated, the call is served once its turn has come.
 * - A `write` is sent to a second node only if the first certainly did not execute it.
 * - A write is sent only after earlier writes to its keys have ended, or behind them on a link that keeps the order.
 * - A write gets a new number only if it certainly was not executed.
 * - A write that the former cluster may have executed is not sent to the one that the client has moved to.
 * - No call ends with the answer of a node that has named another cluster than the chosen one.
 * - A failure says "not applied" only if no attempt can have taken effect, and "unknown" only if one was sent.
 */
import { CopySchedule, type IdempotencyKey, Shutdown, WriteOrder } from "@distkv/core/internal/contract"
import type { Failure } from "../calls/Link.ts"
import { ChosenCluster, type ClusterEvents } from "./ChosenCluster.ts"
import { noteExpiry } from "./Expiry.ts"
import type { Credentials, Job, Probed, Resolve, Timers } from "./Job.ts"
import { type KnownNode, leastPatienceMs } from "./KnownNode.ts"
import { Nodes, unfit } from "./Nodes.ts"
import { OwnRefusals } from "./OwnRefusals.ts"
import { type AttemptEvents, NodeAttempt, Pending } from "./Pending.ts"
import { couldOvertake, maySendAgain, noteFollower } from "./Resending.ts"
import {
  findNext,
  findRetryTime,
  hasGrace,
  isHopeful,
  isRefused,
  isWorthSending,
  needsClusterId,
  suspectsConnection
} from "./Rules.ts"
import { type OpenSession, Sessions } from "./Sessions.ts"
import { isShed, Shedding, tooLate } from "./Shedding.ts"
import { isUnauthorized, judge, leavesDoubt, rejectsNumber } from "./Verdicts.ts"

/** One sweep watches all deadlines. It runs only while there is work. */
const sweepMs = 20
/** A sweep that is later than this shows that the client itself was paused. */
const pauseMs = 100
const activeMs = 1000
const maxOpenAttempts = 4
const maxRenumberings = 3
/** A client that has never been served is probably set up wrongly, and says so after this many rounds. */
const firstRounds = 3
const mostRoundPauseMs = 250

export class Chooser<L extends Probed> implements AttemptEvents<L> {
  readonly ownRefusals: OwnRefusals = new OwnRefusals()
  readonly #timers: Timers
  readonly #credentials: Credentials
  readonly #nodes: Nodes<L>
  readonly #sessions: Sessions<L>
  readonly #shedding: Shedding<L>
  #calls = new Set<Pending<L>>()
  readonly #copySchedule = new CopySchedule()
  /** The calls that wait for news of a node. */
  readonly #waiting = new Set<Pending<L>>()
  readonly #order = new WriteOrder<Pending<L>>((call) => {
    if (call.hasQueued && !this.#isClosed) this.#advance(call, this.#timers.now())
  })
  #started = 0
  #startedAt = -Infinity
  #sweepDueAt: number | null = null
  #wasExcused = false
  #wasServed = false
  #lacksNode = false
  #isClosed = false

  constructor(
    endpoints: ReadonlyArray<Resolve<L>>,
    timers: Timers,
    credentials: Credentials,
    openSession: OpenSession<L>,
    clusterEvents?: ClusterEvents
  ) {
    this.#credentials = credentials
    this.#timers = timers
    this.#shedding = new Shedding(timers)
    this.#sessions = new Sessions(openSession, {
      now: () => timers.now(),
      start: (job) => void this.start(job),
      release: (call) => this.#advance(call, timers.now()),
      fail: (call, failure) => this.#finish(call, failure, undefined)
    })
    const cluster = new ChosenCluster({
      meets: (chosen, other) => clusterEvents?.meets(chosen, other),
      moves: (chosen, other) => {
        this.#sessions.discardAll()
        for (const call of this.#calls) call.hasFormerKey = call.key !== undefined
        clusterEvents?.moves(chosen, other)
      }
    })
    this.#nodes = new Nodes(endpoints, timers, {
      changed: () => this.#wake(),
      names: (clusterId, serves) => cluster.note(clusterId, serves, this.#nodes, timers.now())
    })
  }

  /** The number of calls so far. */
  get started(): number {
    return this.#started
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Starts a job. With `"numbered"`, a write gets a key from a session of this client, and so can be repeated. */
  start(job: Job<L>, key?: IdempotencyKey | "numbered"): Pending<L> {
    const now = this.#startedAt = this.#timers.now()
    const call = new Pending(job, key, now)
    if (this.#isClosed) {
      this.#finish(call, new Shutdown(), undefined)
      return call
    }
    if (!this.#shedding.admit(call, now)) {
      this.#shedding.refusals.add(() => this.#finish(call, tooLate, undefined))
      return call
    }
    if (this.#started++ === 0) this.#nodes.begin(now)
    if (this.#copySchedule.isDue(this.#calls.size)) this.#calls = new Set(this.#calls)
    this.#calls.add(call)
    call.generation = this.#credentials.generation
    if (job.footprint !== undefined) call.turn = this.#order.enter(call, job.footprint)
    if (this.#sweepDueAt === null) this.#planSweep(now)
    if (this.#shedding.enterWindow(call)) this.#begin(call, now)
    return call
  }

  /** Ends a call without telling its job. A write that was sent may still take effect. */
  cancel(call: Pending<L>): void {
    if (call.isOver) return
    call.isOver = true
    call.backlog?.leave(call.backlogNumber, call.wasServed)
    call.window?.leave(call)
    this.#calls.delete(call)
    this.#waiting.delete(call)
    for (const attempt of call.attempts.splice(0)) attempt.giveUp()
    if (call.isHeld) this.#sessions.forget(call)
    call.session?.settle(call.key!.sequence as number)
    if (call.turn !== null) this.#order.leave(call.turn)
  }

  /** A stream of this link has failed, so the next one should begin elsewhere. */
  blame(link: L): void {
    this.#nodes.all.find((node) => node.link === link)?.avoid(this.#timers.now())
  }

  /** Fails all calls, now and later, and closes all links. */
  close(): void {
    this.#isClosed = true
    for (const call of this.#calls) this.#finish(call, new Shutdown(), undefined)
    this.#shedding.refusals.flush()
    this.#nodes.close()
  }

  succeeded(attempt: NodeAttempt<L>, result: unknown): void {
    const { call } = attempt
    if (attempt.node.isForeign) return this.#ignoreAnswer(attempt)
    this.#wasServed = call.wasServed = attempt.node.hasServed = true
    attempt.end()
    for (const other of call.attempts) {
      if (other.startedAt >= attempt.startedAt) continue
      if (other.node !== attempt.node) other.node.avoid(this.#timers.now())
      if (other.node.address !== attempt.node.address) continue
      for (const { node } of [other, attempt]) node.noteOvertaken(this.#timers.now())
    }
    this.#finish(call, null, result)
  }

  failed(attempt: NodeAttempt<L>, failure: Failure): void {
    const { call, node } = attempt
    if (node.isForeign && judge(failure, false) === "final") {
      attempt.isSent = false
      return this.#ignoreAnswer(attempt)
    }
    attempt.end()
    attempt.failure = failure
    if (failure._tag === "Unreachable") {
      if (attempt.isSent) call.noteLoss(failure.message)
      node.markDown(failure)
    } else if (call.isWrite && leavesDoubt(failure)) call.doubt = failure
    if (isUnauthorized(failure) && attempt.generation !== this.#credentials.generation) {
      call.generation = this.#credentials.generation
      return this.#advance(call, this.#timers.now())
    }
    const verdict = judge(failure, node.failure === failure)
    if (verdict === "final" && !call.job.asksAll) {
      this.#wasServed = call.wasServed = node.hasServed = true
      return call.session !== null && rejectsNumber(failure)
        ? this.#renumber(call, failure)
        : this.#finish(call, failure, undefined)
    }
    const now = this.#timers.now()
    if (verdict !== "passing" || call.refused === null) call.note(failure)
    if (verdict === "passing") (call.failed ??= []).push(node)
    else (call.refused ??= []).push(node)
    // The next node forwards to the same leader, so an immediate retry would only add to the overload.
    if (failure._tag === "Overloaded") call.pausedUntil = findRetryTime(call, failure.retryAfterMs, now)
    else if (failure._tag !== "Unreachable" && verdict !== "final") node.avoid(now)
    if (call.followed?.isOver === false || maySendAgain(call, this.#nodes.all)) this.#advance(call, now)
    else this.#finish(call, failure, undefined)
  }

  /** A node may name its cluster only together with its answer. Another cluster's answer counts as lost. */
  #ignoreAnswer(attempt: NodeAttempt<L>): void {
    attempt.abandon?.()
    attempt.lose(attempt.node.failure!.message)
  }

  #begin(call: Pending<L>, now: number): void {
    if (call.isNumbered) this.#sessions.number(call)
    else this.#advance(call, now)
  }

  /** A write whose session has ended begins anew in another one, unless it may have been executed in the old one. */
  #renumber(call: Pending<L>, failure: Failure): void {
    this.#sessions.discard(call)
    for (const attempt of call.attempts.splice(0)) attempt.giveUp()
    // Nothing refuses an outdated node, which may say that of a txn that it has executed, if the past it reads is gone.
    if (call.job.readsPast === true && failure._tag === "SessionExpired") call.noteLoss(failure.message)
    const mayBeginAnew = call.doubt === null && maySendAgain(call, this.#nodes.all)
    if (mayBeginAnew && ++call.renumberings <= maxRenumberings) this.#sessions.number(call)
    else this.#finish(call, failure, undefined)
  }

  /** The new cluster cannot tell whether the former one has executed the write, and may know its session's id too. */
  #beginAfterMove(call: Pending<L>, now: number): void {
    call.hasFormerKey = false
    for (const attempt of call.attempts.splice(0)) attempt.giveUp()
    if (call.doubt === null) this.#begin(call, now)
    else this.#finish(call, call.doubt, undefined)
  }

  /** Takes the next step of a call, if one is due. */
  #advance(call: Pending<L>, now: number): void {
    if (call.isOver) return
    call.dueAt = now
    if (now >= call.deadline) return hasGrace(call, now) ? undefined : this.#expire(call, now)
    if (isShed(call, now)) return this.#finish(call, tooLate, undefined)
    if (call.isHeld || call.awaitsWindow) return
    const { all } = this.#nodes
    if (call.attempts.length > 0 && !this.#needsAnother(call, now)) return
    const node = this.#wasServed || !this.#nodes.awaitsFirst(now) ? findNext(call, all, now) : null
    if (node === null || Nodes.rank(node, call.job.needsLeader, now) >= unfit) {
      if (isRefused(call, node, this.#nodes, now)) return this.#finish(call, call.failure, undefined)
      this.#lacksNode = true
    }
    if (now < call.pausedUntil) {
      if (call.pausedUntil >= call.deadline && call.attempts.length === 0) this.#finish(call, call.failure, undefined)
    } else if (node === null) this.#endRound(call, now)
    else if (isWorthSending(call, node, this.#nodes, this.#wasServed, now)) this.#send(call, node, now)
    else {
      this.#waiting.add(call)
      if (node.failure !== null) this.#awaitNode(call, node, now)
      else if (call.kind === "write") node.probe(now, node.role === "leaderless" ? node.patienceMs : 0)
      else if (needsClusterId(call, node, this.#nodes, now)) node.probe(now, 0)
    }
  }

  /** Probes the nodes that are late. Returns true if the open attempts are not enough. */
  #needsAnother(call: Pending<L>, now: number): boolean {
    for (const { node, startedAt } of call.attempts) {
      if (now - startedAt >= node.patienceMs) node.probe(now, node.patienceMs)
    }
    if (call.kind === "write" && !maySendAgain(call, this.#nodes.all)) return false
    if (isHopeful(call, this.#nodes, now)) return false
    for (const attempt of call.attempts) if (suspectsConnection(attempt, this.#nodes)) attempt.node.noteOverdue(now)
    return true
  }

  /** All nodes that are left are down. Those that have failed in this round may be back sooner. */
  #awaitNode(call: Pending<L>, node: KnownNode<L>, now: number): void {
    call.note(node.failure!)
    if (call.failed !== null) this.#endRound(call, now)
  }

  #endRound(call: Pending<L>, now: number): void {
    const isOpen = call.attempts.length > 0 || this.#nodes.isIncomplete
    if (call.failed === null) {
      return isOpen ? void this.#waiting.add(call) : this.#finish(call, call.failure, undefined)
    }
    call.rounds++
    call.failed = null
    if (!isOpen && !this.#wasServed) {
      return call.rounds >= firstRounds ? this.#finish(call, call.failure, undefined) : this.#advance(call, now)
    }
    call.pausedUntil = Math.min(call.deadline - 1, now + Math.min(mostRoundPauseMs, 5 * 2 ** call.rounds))
  }

  #send(call: Pending<L>, node: KnownNode<L>, now: number): void {
    if (call.hasFormerKey) return this.#beginAfterMove(call, now)
    const { all } = this.#nodes
    if (!maySendAgain(call, all)) return this.#holdBack(call, node, now)
    if (couldOvertake(call, node, all)) return void (call.hasQueued = true)
    if (!this.#shedding.trials.admit(call, node)) return
    noteFollower(call, node)
    // An unsent write moves. Among many attempts, the first stays, since its answer may just take long.
    if (call.kind === "write" && call.attempts.length > 0) call.attempts.pop()!.giveUp()
    else if (call.attempts.length === maxOpenAttempts) call.attempts.splice(1, 1)[0]!.giveUp()
    if (this.#waiting.size > 0) this.#waiting.delete(call)
    const attempt = new NodeAttempt(call, node, now, this)
    attempt.generation = this.#credentials.generation
    call.attempts.push(attempt)
    call.dueAt = now + Math.min(leastPatienceMs, attempt.timeoutMs / 4)
    node.attempts++
    call.job.send(node.link, attempt, node)
  }

  /** A later write has followed this one, so it waits for its open attempt, or ends with the failure of that. */
  #holdBack(call: Pending<L>, other: KnownNode<L>, now: number): void {
    const { followed } = call
    if (followed?.isOver === false) followed.node.giveUpIfSilent(other, now)
    else this.#finish(call, followed?.failure ?? call.failure, undefined, true)
  }

  #expire(call: Pending<L>, now: number): void {
    const earlier = call.failure
    noteExpiry(call, this.#nodes.all, { wasServed: this.#wasServed, hasFullSessions: this.#sessions.isFull }, now)
    if (call.failure !== earlier && call.failure?._tag === "Overloaded") this.ownRefusals.limit++
    this.#finish(call, call.failure, undefined, true)
  }

  #finish(call: Pending<L>, failure: Failure | null, result: unknown, isFailed = failure !== null): void {
    if (call.isOver) return
    // A new token owns none of the old one's leases, so it is read only when no node takes the old one.
    if (failure !== null && isUnauthorized(failure) && this.#credentials.reloadCredentials(call.generation)) {
      call.generation = this.#credentials.generation
      call.refused = call.failure = null
      return this.#advance(call, this.#timers.now())
    }
    if (failure === tooLate) this.ownRefusals.load++
    this.cancel(call)
    call.job.done(isFailed ? call.conclude(failure) : null, result)
  }

  #wake(): void {
    const now = this.#timers.now()
    const calls = [...this.#waiting]
    this.#waiting.clear()
    for (const call of calls) this.#advance(call, now)
  }

  #planSweep(now: number): void {
    this.#sweepDueAt = now + sweepMs
    this.#timers.after(sweepMs, this.#sweep)
  }

  readonly #sweep = (): void => {
    if (this.#isClosed) return
    const now = this.#timers.now()
    const lateMs = now - this.#sweepDueAt!
    // Timers run before sockets are read, so the answers may be there already.
    this.#wasExcused = lateMs > pauseMs && !this.#wasExcused
    for (const node of lateMs > pauseMs ? this.#nodes.all : []) node.excuse(lateMs)
    this.#shedding.sweep(this.#nodes.all, now, (call) => this.#begin(call, now))
    if (!this.#wasExcused) {
      this.#lacksNode = false
      for (const call of this.#calls) if (call.dueAt <= now) this.#advance(call, now)
      const isActive = this.#calls.size > 0 || now - this.#startedAt < activeMs
      this.#nodes.tend(now, { isActive, livesOn: this.#started > 2, lacksNode: this.#lacksNode })
    }
    if (this.#calls.size > 0 || this.#nodes.isConnecting) this.#planSweep(now)
    else this.#sweepDueAt = null
  }
}

/** The leases and write sessions of one credential. Those of others do not exist for it. */
import { Effect, Exit } from "effect"
import type { CallOptions, DistKv, IdempotencyKey, WriteOptions } from "../../DistKv.ts"
import { InvalidRequest, LeaseNotFound, type ReadError, type ServiceError, SessionExpired } from "../../DistKvError.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import { isMemberSession } from "../../domain/Position.ts"
import type { Rights } from "../../domain/Rights.ts"
import type { RaftNode } from "../../node/RaftNode.ts"
import type { KeepAliveBatch } from "../../recipes/leases/KeepAliveBatch.ts"
import { refusedOutcome } from "../../requests/Answers.ts"
import { deadlineOf } from "../../requests/Requests.ts"
import { keyPlaceOf } from "../../requests/SessionChecks.ts"
import { checkDemand } from "../admission/Shedding.ts"
import type { Calls } from "../Calls.ts"
import { makeDirectTxn, txnOver } from "../Txns.ts"
import { OwnLeases, type UncheckedLeases } from "./OwnLeases.ts"
import { forbidden } from "./Reach.ts"

/** The most writes with an unknown outcome that are remembered. */
const maxUnknownOutcomes = 1024

/** The options for the call that follows a check: with the rest of the timeout. */
type Passed<O, E> = Effect.Effect<O, E | ReadError>

/** The public members, which a node in another thread has too. */
export type Owner = Pick<Ownership, keyof Ownership>

export class Ownership {
  private readonly node: RaftNode
  private readonly calls: Calls
  private readonly renewals: KeepAliveBatch
  private readonly owner: string
  /** The sequence numbers of this node's own session that the owner got in an `OutcomeUnknown`. */
  private readonly unknown = new Set<string>()

  constructor(node: RaftNode, calls: Calls, renewals: KeepAliveBatch, owner: string) {
    this.node = node
    this.calls = calls
    this.renewals = renewals
    this.owner = owner
  }

  /** The owner's leases, as far as these rights reach their keys. */
  leasesWithin(rights: Rights, unchecked: UncheckedLeases): Pick<OwnLeases, "leases" | "keepAllAlive"> {
    const { calls, node, owner, renewals } = this
    return new OwnLeases({ node, calls, renewals, owner }, rights, unchecked)
  }

  /** `DistKv` cannot name an owner, so a txn that grants a lease or declares an index goes to the node itself. */
  readonly owningTxn: DistKv["Service"]["txn"] = (txn, options) =>
    txnOver(makeDirectTxn(this.node, this.calls, this.node.state.parts.limits.valueBytes, this.owner))(txn, options)

  readonly openSession: DistKv["Service"]["openSession"] = (options) =>
    this.calls.write(
      { _tag: "OpenOwnedSession", owner: this.owner },
      deadlineOf("call", options),
      (outcome, record) =>
        outcome._tag === "SessionOpened"
          ? Exit.succeed({ session: `${outcome.session}` })
          : refusedOutcome(outcome, record)
    )

  /** True if this node's state already shows that the session is the owner's. That never changes. */
  hasSession(key: IdempotencyKey): boolean {
    const place = keyPlaceOf({ ...key, sequence: 1 })
    const { sessionOwners } = this.node.state.machine.tables
    return !(place instanceof InvalidRequest) && sessionOwners.find(place.session) === this.owner
  }

  /** Checks the session of a write, and then the leases that it names. */
  checkWrite<O extends WriteOptions>(
    options: O,
    leases: ReadonlyArray<number>
  ): Passed<O, SessionExpired | LeaseNotFound> {
    const checked = this.checkSession(options)
    return leases.length === 0 ? checked : Effect.flatMap(checked, (rest) => this.checkLeases(leases, rest))
  }

  /** Fails if the write has a session that is not the owner's. */
  checkSession<O extends WriteOptions>(options: O): Passed<O, SessionExpired> {
    const key = options.idempotencyKey
    if (key === undefined || this.hasSession(key)) return Effect.succeed(options)
    const place = keyPlaceOf(key)
    if (place instanceof InvalidRequest) return Effect.fail(place)
    if (isMemberSession(place.session)) {
      return this.unknown.has(`${place.session}:${place.sequence}`) ? Effect.succeed(options) : Effect.fail(
        forbidden("this session is a member's: ask the node that named it, or use a session of your own")
      )
    }
    const message = "the session has expired, or was opened with other credentials; this call changed nothing"
    return this.check(options, () =>
      this.hasSession(key)
        ? null
        : new SessionExpired({ message, session: `${place.session}`, sequence: `${place.sequence}` }))
  }

  /**
   * Fails if a write names another credential's lease. A lease that has ended is left to the store: the write may be a
   * repeated one, or in a branch that is not taken.
   */
  checkLeases<O extends CallOptions>(ids: ReadonlyArray<number>, options: O): Passed<O, LeaseNotFound> {
    if (ids.every((id) => this.findOwner(id) === this.owner)) return Effect.succeed(options)
    return this.check(options, () => {
      const foreign = ids.find((id) => this.findOwner(id) !== undefined && this.findOwner(id) !== this.owner)
      return foreign === undefined ? null : new LeaseNotFound({ lease: foreign as LeaseId })
    })
  }

  /** Notes the failure of one of the owner's writes, so that it may ask for the outcome. */
  noteFailure(error: ServiceError): void {
    if (error._tag !== "OutcomeUnknown" || error.session === undefined) return
    if (this.unknown.size >= maxUnknownOutcomes) this.unknown.delete(this.unknown.values().next().value!)
    this.unknown.add(`${error.session}:${error.sequence}`)
  }

  private findOwner(id: number): string | null | undefined {
    return this.node.state.machine.leases.find(id as LeaseId)?.owner
  }

  /** Runs `deny` as a linearizable read. */
  private check<O extends CallOptions, E>(options: O, deny: () => E | null): Passed<O, E> {
    return Effect.suspend((): Passed<O, E> => {
      const { clock } = this.node.state.parts
      const timeout = deadlineOf("call", { timeout: options.timeout })
      if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
      const deadline = clock() + timeout
      return this.calls.read(checkDemand, timeout, (): Exit.Exit<O, E> => {
        const denial = deny()
        const left = Math.max(1, Math.floor(deadline - clock()))
        return denial === null ? Exit.succeed({ ...options, timeout: left }) : Exit.fail(denial)
      })
    })
  }
}

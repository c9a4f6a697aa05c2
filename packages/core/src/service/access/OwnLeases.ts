/**
 * The leases of one credential. Those of others do not exist for it.
 *
 * Renewing a lease keeps its keys, and revoking it deletes them. So each such call needs the rights for all of them:
 * the prefixes of an SSH key can change after the grant, and an admin can attach any key.
 */
import { Effect, Exit } from "effect"
import type { DirectCalls } from "../../DirectCalls.ts"
import type { CallOptions, Leases, WriteOptions } from "../../DistKv.ts"
import { InvalidRequest, LeaseNotFound, type ReadError } from "../../DistKvError.ts"
import type { LeaseId } from "../../domain/Lease.ts"
import type { Rights } from "../../domain/Rights.ts"
import type { RaftNode } from "../../node/RaftNode.ts"
import type { KeepAliveBatch } from "../../recipes/leases/KeepAliveBatch.ts"
import { leaseOf } from "../../requests/Checks.ts"
import { checkKeepAlives } from "../../requests/KeepAliveChecks.ts"
import { deadlineOf } from "../../requests/Requests.ts"
import { type Place, placeOf } from "../../requests/SessionChecks.ts"
import { checkDemand } from "../admission/Shedding.ts"
import type { Calls } from "../Calls.ts"
import { makeLeaseCalls } from "../LeaseCalls.ts"
import { denyKey, denyRole, forbidden } from "./Reach.ts"

/** The work of checking one key of a lease, in bytes copied. */
const keyWeight = 512

type Verdict = "allowed" | "absent" | "outside"

interface Judged {
  readonly verdicts: ReadonlyArray<Verdict>
  /** The options for the call itself, with the rest of the timeout. */
  readonly rest: CallOptions
}

/** The calls without checks, of a node's service or of one that wraps it. */
export interface UncheckedLeases {
  readonly leases: Pick<Leases, "get" | "keepAlive" | "revoke">
  readonly keepAlive: DirectCalls["keepAlive"]
}

interface Parts {
  readonly node: RaftNode
  readonly calls: Calls
  readonly renewals: KeepAliveBatch
  readonly owner: string
}

export class OwnLeases {
  readonly leases: Leases
  private readonly node: RaftNode
  private readonly calls: Calls
  private readonly owner: string
  private readonly rights: Rights
  private readonly renew: DirectCalls["keepAlive"]

  constructor({ calls, node, owner, renewals }: Parts, rights: Rights, { keepAlive, leases: all }: UncheckedLeases) {
    this.node = node
    this.calls = calls
    this.owner = owner
    this.rights = rights
    this.renew = keepAlive
    // `DistKv` cannot name an owner, so grants and lists go to the node itself.
    const { grant, list } = makeLeaseCalls(node, calls, renewals, owner)
    this.leases = {
      grant: (lease, options) => this.asWriter(() => grant(lease, options)),
      keepAlive: (id, options) =>
        this.asWriter(() =>
          this.allowsAtOnce([id as LeaseId])
            ? all.keepAlive(id, options)
            : Effect.flatMap(this.check(id, options), (rest) => all.keepAlive(id, rest))
        ),
      revoke: (id, options) =>
        this.asWriter(() => Effect.flatMap(this.checkRevoke(id, options), (rest) => all.revoke(id, rest))),
      get: (id, options) =>
        Effect.flatMap(this.check(id, options), (rest) =>
          // Keys may have been attached since the check.
          Effect.filterOrFail(all.get(id, rest), ({ keys }) => this.reaches(keys), () => this.outside())),
      list
    }
  }

  /** A lease that the caller may not renew counts as ended, so that it does not fail the others. */
  readonly keepAllAlive: DirectCalls["keepAlive"] = (ids, options) =>
    this.asWriter(() => {
      if (this.allowsAtOnce(ids)) return this.renew(ids, options)
      const timeout = checkKeepAlives(ids, options)
      if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
      return Effect.flatMap(this.judgeAll(ids, timeout), ({ rest, verdicts }) => {
        const allowed = ids.filter((_, place) => verdicts[place] === "allowed")
        return Effect.map(this.renew(allowed, rest), (ttls) => {
          const byId = new Map(allowed.map((id, place) => [id, ttls[place]]))
          return ids.map((id) => byId.get(id) ?? null)
        })
      })
    })

  private asWriter<A, E>(call: () => Effect.Effect<A, E>): Effect.Effect<A, E | InvalidRequest> {
    const denial = denyRole(this.rights, "write")
    return denial === null ? Effect.suspend(call) : Effect.fail(denial)
  }

  /** True if this node's state allows all renewals, and the check is short. Most keep-alives need no other check. */
  private allowsAtOnce(ids: ReadonlyArray<LeaseId>): boolean {
    let work = 0
    return ids.every((id) => (work += this.weigh(id)) <= this.turnWork && this.judge(id) === "allowed")
  }

  /** A repeated revocation finds no lease any more. It may pass, because the store only repeats its first answer. */
  private checkRevoke(id: number, options: WriteOptions = {}): Effect.Effect<WriteOptions, ReadError | LeaseNotFound> {
    const place = placeOf(options)
    if (place instanceof InvalidRequest) return Effect.fail(place)
    const { idempotencyKey, ...others } = options
    if (place === null) return this.check(id, others)
    return Effect.map(this.check(id, others, () => this.isSettled(place)), (rest) => ({ ...rest, idempotencyKey }))
  }

  /** True if the store will never execute a write with this number again. */
  private isSettled({ sequence, session }: Place): boolean {
    const window = this.node.state.machine.sessions.find(session)?.window
    return window !== undefined && (sequence < window.floor || window.find(sequence) >= 0)
  }

  /** Checks one lease in the present state: callers can choose ids, so a lease in an old state may now be another's. */
  private check(
    given: number,
    options: CallOptions | undefined,
    isHarmless: () => boolean = () => false
  ): Effect.Effect<CallOptions, ReadError | LeaseNotFound> {
    const lease = leaseOf(given)
    if (lease instanceof InvalidRequest) return Effect.fail(lease)
    const timeout = deadlineOf("call", options)
    if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
    return Effect.flatMap(
      this.judgeAll([lease], timeout),
      ({ rest, verdicts: [verdict] }): Effect.Effect<CallOptions, InvalidRequest | LeaseNotFound> =>
        verdict === "allowed" || isHarmless()
          ? Effect.succeed(rest)
          : Effect.fail(verdict === "outside" ? this.outside() : new LeaseNotFound({ lease }))
    )
  }

  /** A linearizable read, over several turns if the leases have many keys. */
  private judgeAll(ids: ReadonlyArray<LeaseId>, timeout: number): Effect.Effect<Judged, ReadError> {
    return Effect.suspend(() => {
      const { parts: { clock }, reads } = this.node.state
      const deadline = clock() + timeout
      const verdicts: Array<Verdict> = []
      return this.calls.read<Judged, never>(checkDemand, timeout, () => {
        let work = 0
        while (verdicts.length < ids.length && work <= this.turnWork) {
          const id = ids[verdicts.length]!
          work += this.weigh(id)
          verdicts.push(this.judge(id))
        }
        reads.looked(work)
        if (verdicts.length < ids.length) return null
        return Exit.succeed({ verdicts, rest: { timeout: Math.max(1, Math.floor(deadline - clock())) } })
      })
    })
  }

  private get turnWork(): number {
    return this.node.state.parts.turnWork / 4
  }

  private weigh(id: LeaseId): number {
    return this.rights.prefixes.length === 0 ? 0 : keyWeight * this.node.state.machine.ends.countOf(id)
  }

  private judge(id: LeaseId): Verdict {
    const { machine } = this.node.state
    if (machine.leases.find(id)?.owner !== this.owner) return "absent"
    return this.rights.prefixes.length === 0 || this.reaches(machine.ends.keysOf(id)) ? "allowed" : "outside"
  }

  private reaches(keys: ReadonlyArray<string>): boolean {
    return keys.every((key) => denyKey(this.rights, key) === null)
  }

  private outside(): InvalidRequest {
    return forbidden(
      `the lease has keys that are not within a prefix of ${this.rights.name}; let it expire, or have an admin revoke it`
    )
  }
}

/**
 * Lets one transaction take turns with its rivals. Without this, it would always lose to a busy process that is nearer
 * to the leader, or has a faster function. It first waits for the rivals in its own process. If it then keeps losing,
 * it takes a ticket for the key that has changed, and transactions that write that key wait until it has committed.
 *
 * Turns only decide when a transaction commits; its guards alone keep it correct. So a ticket that cannot be read,
 * written or deleted fails no call: the transaction then competes without turns, and the ticket expires.
 *
 * Invariant (I226): it holds one ticket at most, and then waits only for earlier ones. So none can deadlock.
 */
import { Array as Arr, Effect, Fiber } from "effect"
import { maxTxnOperations, maxWideTxnOperations } from "../domain/Command.ts"
import type { Entry } from "../domain/Entry.ts"
import { checkEveryMs, drawTicketKey, limitTurn, linePrefix, readTicketMs } from "../recipes/Tickets.ts"
import { identifyStore } from "../requests/StoreIdentity.ts"
import { Op } from "../Txn.ts"
import type { Attempt } from "./Attempt.ts"
import type { Commit } from "./Commit.ts"
import type { Deadline } from "./Deadline.ts"
import { isTicketFor, KnownTickets, toStem } from "./KnownTickets.ts"
import { LocalLines, type Place } from "./LocalLines.ts"
import type { Store } from "./RevisionReader.ts"

/** A transaction takes a ticket if it would otherwise compete for longer than this, in milliseconds. */
const ticketAfterMs = 40
/** A ticket for a whole prefix holds up many others, so it is taken only after this time. */
const widenAfterMs = 250
/** However fast the last commit was, the next one may take this long. */
const leastReserveMs = 50

/** What the transactions of one store share, through any wrapper. */
interface Rivals {
  readonly lines: LocalLines
  readonly tickets: KnownTickets
  /** The duration of the last commit. */
  commitMs: number
}

const rivalsByStore = new WeakMap<object, Rivals>()

interface OwnTicket {
  readonly key: string
  /** The key or prefix that it is for. */
  readonly stem: string
  readonly revision: number
}

/** If no single key is known, one in a listed range has changed. */
const nameContested = (key: string | undefined, reads: Attempt["reads"]): string | undefined => {
  if (key !== undefined) return JSON.stringify(key)
  const stems = [...new Set(reads.findStems())]
  const named = stems.slice(0, 3).map((stem) => JSON.stringify(stem)).join(" or ")
  return stems.length === 0 ? undefined : `the keys below ${named}${stems.length > 3 ? " or others" : ""}`
}

const findCommonStem = (stems: ReadonlyArray<string>): string =>
  toStem(stems.reduce((common, stem) => {
    let length = 0
    while (length < common.length && common[length] === stem[length]) length++
    return common.slice(0, length)
  }))

export class Turn {
  /** The key or range that it has last lost or waited for, as a message names it. */
  contested: string | undefined
  private readonly kv: Store
  /** Reads of tickets serve its rivals too, so they do not count as its own calls. */
  private readonly unobserved: Store
  private readonly deadline: Deadline
  private readonly rivals: Rivals
  private place: Place | null = null
  private ticket: OwnTicket | null = null
  /** The keys of its tickets that may be stored, including those whose write has no answer. */
  private stored: ReadonlyArray<string> = []
  /** When it began to compete with other processes. */
  private since: number
  private runBegan = 0
  /** The duration of the function's last run. */
  private runMs = 0

  /** The transactions of one store know each other. This one's calls go through `observed`. */
  constructor(kv: Store, deadline: Deadline, observed: Store = kv) {
    const store = identifyStore(kv)
    this.kv = observed
    this.unobserved = kv
    this.deadline = deadline
    this.since = deadline.now()
    this.rivals = rivalsByStore.get(store) ?? { lines: new LocalLines(), tickets: new KnownTickets(), commitMs: 0 }
    rivalsByStore.set(store, this.rivals)
  }

  /** The time that must be left for the commit of a repeated run. */
  get reserveMs(): number {
    return Math.min(leastReserveMs + 3 * this.commitMs, this.deadline.totalMs / 5)
  }

  private get commitMs(): number {
    return this.rivals.commitMs
  }

  private get attemptMs(): number {
    return this.runMs + this.commitMs
  }

  /** Runs the function. If that takes far longer than before, the rivals in this process stop waiting for it. */
  run<A, E, R>(body: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    const { place, rivals: { lines, tickets } } = this
    const checked = Effect.andThen(tickets.check(this.unobserved, this.runBegan = this.deadline.now()), body)
    if (place === null) return checked
    const giveWay = Effect.delay(Effect.sync(() => lines.leave(place)), limitTurn(this.runMs))
    return Effect.flatMap(Effect.forkChild(giveWay), (timer) => Effect.ensuring(checked, Fiber.interrupt(timer)))
  }

  /** Call it before a commit. Returns true if it had to wait, so that the function's reads are probably outdated. */
  awaitRivals({ reads, writes }: Attempt, { ops }: Commit): Effect.Effect<boolean> {
    const { deadline, rivals: { lines, tickets } } = this
    const keys = [...writes.keys()]
    this.runMs = deadline.now() - this.runBegan
    const nameLines = (): ReadonlyArray<string> => reads.nameLines([...keys, ...reads.findIndexEntries(ops)])
    const ready = this.place === null
      ? (this.place = lines.enter(nameLines(), deadline, this.runMs + this.reserveMs)).ready
      : null
    const awaitKnown = (): Effect.Effect<boolean> =>
      this.findAhead(tickets.latest, keys) === undefined ? Effect.succeed(false) : this.awaitTickets(keys)
    if (ready === null) return Effect.flatMapEager(tickets.check(this.unobserved, deadline.now(), keys), awaitKnown)
    this.contested = nameContested(keys.find((key) => lines.isShared(key)), reads)
    // The yield keeps the stack flat when one rival after another ends without waiting.
    return Effect.flatMap(
      Effect.andThen(Effect.timeoutOption(ready.await, deadline.timeout()), Effect.yieldNow),
      () => {
        this.since = deadline.now()
        return Effect.as(awaitKnown(), true)
      }
    )
  }

  /** Sends the commit. Deleting the ticket with it saves the next rival a write. */
  commit<A extends { readonly succeeded: boolean }, E>(
    { guards, ops }: Commit,
    send: (commit: Commit) => Effect.Effect<A, E>
  ): Effect.Effect<A, E> {
    const began = this.deadline.now()
    // One more operation must not make the txn wide, which a cluster refuses during its upgrade.
    const hasRoom = ops.length !== maxTxnOperations && ops.length < maxWideTxnOperations
    const ticket = ops.length > 0 && hasRoom ? this.ticket : null
    return Effect.map(send({ guards, ops: ticket === null ? ops : [...ops, Op.delete(ticket.key)] }), (result) => {
      this.rivals.commitMs = this.deadline.now() - began
      if (result.succeeded && ticket !== null) this.stored = this.stored.filter((key) => key !== ticket.key)
      return result
    })
  }

  /** Call it when a commit has failed at this revision. It returns when the function should run again. */
  afterConflict(attempt: Attempt, revision: number): Effect.Effect<void> {
    if (!this.isLate(ticketAfterMs)) {
      // A short timeout comes before any ticket, and must name the key too.
      return this.isLate(this.deadline.totalMs / 2) ? Effect.ignore(this.findChanged(attempt, revision)) : Effect.void
    }
    return Effect.gen({ self: this }, function*() {
      const before = this.ticket
      yield* Effect.ignore(this.coverConflict(attempt, revision))
      const hasWaited = yield* this.awaitTickets([...attempt.writes.keys()])
      if (hasWaited || this.ticket === before) return
      // Rivals need a moment to see a new ticket. For a slow function, waiting is cheaper than losing another run.
      yield* Effect.sleep(Math.min(this.runMs / 2, checkEveryMs + 3 * this.commitMs, this.deadline.left() / 8))
    })
  }

  /** Lets the rivals in this process go on. If the function runs again, it queues anew. */
  leaveLines(): void {
    if (this.place !== null) this.rivals.lines.leave(this.place)
    this.place = null
  }

  end(): Effect.Effect<unknown> {
    this.leaveLines()
    return this.stored.length === 0 ? Effect.void : Effect.forkDetach(Effect.ignore(this.remove(this.stored)))
  }

  private isLate(ms: number): boolean {
    return this.deadline.now() - this.since + this.attemptMs >= ms
  }

  private remove(tickets: ReadonlyArray<string>): Effect.Effect<unknown, unknown> {
    return this.kv.txn({ then: tickets.map((key) => Op.delete(key)) })
  }

  /** The keys that were read one by one, and have changed since. Every server takes batches of this size. */
  private findChanged({ reads }: Pick<Attempt, "reads">, minRevision: number): Effect.Effect<Array<string>, unknown> {
    const batches = Effect.forEach(Arr.chunksOf(reads.entries.keys(), maxTxnOperations), (keys) =>
      Effect.map(
        this.kv.getMany(keys, { consistency: "stale", minRevision, timeout: this.deadline.timeout() }),
        ({ entries }) => keys.filter((key, i) => reads.entries.get(key)?.modRevision !== entries[i]?.modRevision)
      ))
    return Effect.map(batches, (found) => {
      const changed = found.flat()
      this.contested = nameContested(changed[0], reads)
      return changed
    })
  }

  /** Takes a ticket for a key that has changed. If it has one for another key, or a range has changed, for a prefix. */
  private coverConflict({ reads }: Attempt, minRevision: number): Effect.Effect<void, unknown> {
    return Effect.gen({ self: this }, function*() {
      const { ticket } = this
      const changed = yield* this.findChanged({ reads }, minRevision)
      if (ticket === null && changed.length > 0) return yield* this.takeTicket(changed[0]!)
      const stems = changed.length > 0 ? changed : reads.findStems()
      if (stems.length === 0 || !this.isLate(widenAfterMs)) return
      const isCovered = (stem: string): boolean => ticket !== null && isTicketFor(ticket.key, stem)
      if (changed.some(isCovered) || stems.every(isCovered)) return
      yield* this.takeTicket(findCommonStem(ticket === null ? stems : [ticket.stem, ...stems]), "*")
    })
  }

  /** Replaces its ticket, if it has one. */
  private takeTicket(stem: string, wildcard: "" | "*" = ""): Effect.Effect<void, unknown> {
    return Effect.flatMap(drawTicketKey(linePrefix(stem + wildcard)), (key) => {
      const [older, timeout] = [this.stored, this.deadline.timeout()]
      const set = Op.set(key, String(Math.ceil(this.attemptMs)), { ttl: timeout })
      this.stored = [...older, key]
      return Effect.mapBoth(this.kv.txn({ then: [set, ...older.map((one) => Op.delete(one))] }, { timeout }), {
        onSuccess: ({ revision }) => {
          this.stored = [key]
          this.ticket = { key, stem, revision }
        },
        onFailure: (error) => {
          if (error.applied !== "unknown") this.stored = older
          return error
        }
      })
    })
  }

  /** The first ticket before its own that is for one of these keys, or for that of its own. */
  private findAhead(tickets: ReadonlyArray<Entry>, written: ReadonlyArray<string>): Entry | undefined {
    const { stored, ticket } = this
    const keys = ticket === null ? written : [...written, ticket.stem]
    return tickets.find(({ createRevision, key }) =>
      createRevision < (ticket?.revision ?? Infinity) && !stored.includes(key) &&
      keys.some((one) => isTicketFor(key, one))
    )
  }

  /** Returns true if a ticket was ahead. The end of its time is left for an attempt out of turn. */
  private awaitTickets(keys: ReadonlyArray<string>): Effect.Effect<boolean> {
    const { deadline, rivals: { tickets } } = this
    const waitMs = deadline.left() - Math.max(deadline.totalMs / 4, 2 * this.attemptMs)
    if (waitMs <= 0) return Effect.succeed(false)
    let first = { key: "", since: 0 }
    const wait = Effect.gen({ self: this }, function*() {
      while (true) {
        // An idle follower learns of a commit only with the next heartbeat, so a stale read would not do.
        const line = yield* tickets.read(this.unobserved, this.ticket === null ? keys : [this.ticket.stem, ...keys], {})
        if (!line.some(({ key }) => key === this.ticket?.key)) this.ticket = null
        const ahead = this.findAhead(line, keys)
        if (ahead === undefined) return
        if (ahead.key !== first.key) first = { key: ahead.key, since: deadline.now() }
        this.contested ??= JSON.stringify(keys.find((key) => isTicketFor(ahead.key, key)))
        const statedMs = readTicketMs(ahead.value)
        if (deadline.now() - first.since > limitTurn(statedMs)) yield* this.remove([ahead.key])
        else if (this.ticket === null && this.isLate(ticketAfterMs)) {
          yield* this.takeTicket(keys.find((key) => isTicketFor(ahead.key, key))!)
        } else yield* Effect.sleep(Math.min(50, Math.max(1, statedMs / 8)))
      }
    })
    return Effect.match(Effect.timeoutOption(wait, waitMs), {
      onSuccess: () => first.key !== "",
      onFailure: () => false
    })
  }
}

/**
 * Careless callers. They share a few keys, do not await their writes, abort calls, take locks, and retry exactly
 * when an error says `applied: "no"`.
 */
import { type DistKv, Guard, Op, type ServiceError } from "@distkv/core"
import type { EntryOutput } from "@distkv/simulator/internal"
import { Cause, Effect, Exit, Option } from "effect"
import type { Call } from "../../../src/calls/Call.ts"
import { type ClientSite, makeClient } from "../ClientSite.ts"
import type { LinkEvents } from "../SimLink.ts"
import { type Calls, type Hold, nameOf, type NotedCall, sharedKeys } from "./Calls.ts"

type Answer = Effect.Effect<EntryOutput, ServiceError>

/** Too large to pass the writes that wait for memory, and so large that two exceed a small limit of the leader. */
const largeBytes = 5000
const lateRefusalMs = 50

const toSet = ({ revision }: { readonly revision: number }): EntryOutput => ({
  _tag: "Set",
  revision,
  created: false,
  previous: undefined
})

const findValue = (call: Call): Uint8Array | string | undefined => {
  if (call.name === "set") return call.args[1]
  const first = call.name === "txn" ? call.args[0].then?.[0] : undefined
  return first !== undefined && "set" in first ? first.set.value : undefined
}

const observeLinks = ({ cluster }: ClientSite, calls: Calls, client: number): LinkEvents => {
  const { all, counts } = calls
  const changes: Array<number> = []
  calls.linkChanges.set(client, changes)
  const find = (call: Call): NotedCall | undefined => all.get(nameOf(findValue(call) ?? ""))
  return {
    sent: (call) => {
      const noted = find(call)
      if (noted !== undefined && ++noted.sendings > 1) counts.resent++
    },
    arrived: (call, role) => {
      const [noted, arrivedAt] = [find(call), cluster.now]
      if (noted !== undefined && role === "leader") noted.reachedLeaderAt = Math.min(noted.reachedLeaderAt, arrivedAt)
      if (call.name === "get" && role === "follower") counts.followerReads++
      return (error) => {
        if (error?.message.includes("responses are lost") === true) counts.lostResponses++
        if (error?.message.includes("faster than this node serves") !== true) return
        counts.shed++
        if (cluster.now - arrivedAt > lateRefusalMs) counts.refusedLate++
      }
    },
    changed: () => void changes.push(cluster.now)
  }
}

/** The callers of one client. */
export class Callers {
  isActive = true
  readonly #site: ClientSite
  readonly #calls: Calls
  readonly #client: number
  readonly #kv: DistKv["Service"]
  #acknowledged = 0
  /** The last revision of each key that these callers have seen. */
  readonly #seen = new Map<string, number>()

  constructor(site: ClientSite, calls: Calls, client: number) {
    this.#site = site
    this.#calls = calls
    this.#client = client
    this.#kv = makeClient(site, 0, observeLinks(site, calls, client))[0]
  }

  begin(): void {
    this.#repeat(250, () => Effect.sync(() => this.#writeBurst()))
    this.#repeat(100, () => Effect.sync(() => this.read()))
    this.#repeat(300, () => this.#holdLock())
  }

  read(): void {
    const call = this.#note("get", this.#site.random.pick(sharedKeys))
    const answer: Answer = this.#kv.get(call.key, { timeout: call.timeoutMs }).pipe(
      Effect.map(({ modRevision, revision, value }) => ({ revision, entry: { value: nameOf(value), modRevision } })),
      Effect.catchTag("KeyNotFound", ({ revision }) => Effect.succeed({ revision, entry: null })),
      Effect.map((read) => ({ _tag: "Read", ...read }))
    )
    this.#start(this.#run(call, answer))
  }

  /** Starts a plain write that has time enough. */
  writePatiently(): NotedCall {
    const call = this.#note("set", sharedKeys[0]!, null, 20_000)
    this.#start(this.#run(call, Effect.map(this.#kv.set(call.key, call.name, { timeout: call.timeoutMs }), toSet)))
    return call
  }

  #writeBurst(): void {
    const { random } = this.#site
    const key = random.pick(sharedKeys)
    for (let i = random.int(1, 5); i > 0; i--) this.#write(random.chance(0.8) ? key : random.pick(sharedKeys), 2)
  }

  #write(key: string, retries: number): void {
    const { host, random } = this.#site
    const isTxn = random.chance(0.3)
    const ifRevision = !isTxn && random.chance(0.1) ? this.#seen.get(key) ?? null : null
    const call = this.#note(isTxn ? "txn" : "set", key, ifRevision)
    const value = call.name.padEnd(random.pick([0, largeBytes]))
    const answer = isTxn ? this.#txn(call, value) : this.#set(call, value)
    const retried = Effect.map(this.#run(call, answer), () => {
      const isRefused = call.ending._tag === "Failed" && call.ending.error.applied === "no"
      if (isRefused && retries > 0 && this.isActive) this.#write(key, retries - 1)
    })
    const fiber = this.#start(retried)
    if (random.chance(0.1)) host.after(random.exponential(20), () => fiber.interruptUnsafe())
  }

  #set({ ifRevision, key, timeoutMs: timeout }: NotedCall, value: string): Answer {
    // No lease has this id, so the error's `applied` is null.
    const lease = this.#site.random.chance(0.03) ? 1 : undefined
    return Effect.map(this.#kv.set(key, value, { ...ifRevision !== null && { ifRevision }, lease, timeout }), toSet)
  }

  /** Only a second execution can take the `else` branch. A compaction may take the past that the txn reads. */
  #txn({ key, name, timeoutMs: timeout }: NotedCall, value: string): Answer {
    const readsPast = this.#acknowledged > 0 && this.#site.random.chance(0.7)
    const then = [Op.set(key, value), Op.get(key, readsPast ? { atRevision: this.#acknowledged } : {})]
    const txn = { if: [Guard.value(key, "!=", value)], then, else: [Op.set(key, name)] }
    return Effect.map(this.#kv.txn(txn, { timeout }), toSet)
  }

  /** The holder's write is aborted when the holder ends, as with the signal of `withLock`. */
  #holdLock(): Effect.Effect<unknown> {
    const { cluster, random } = this.#site
    let hold: Hold | undefined
    const locked = this.#kv.withLock("document", { ttl: "5s", wait: "1s" })((_, { lease }) =>
      Effect.gen({ self: this }, function*() {
        const write = this.#note("set", random.pick(sharedKeys))
        const fiber = this.#start(this.#run(write, this.#set(write, write.name.padEnd(largeBytes))))
        yield* Effect.sleep(random.between(1, 20))
        fiber.interruptUnsafe()
        this.#calls.holds.push(hold = { lease, write, releaseBeganAt: cluster.now, releasedAt: Infinity })
        this.#calls.counts.holds++
      })
    )
    // Under these faults, a lock may fail in any of its typed ways.
    return Effect.map(Effect.result(locked), () => hold && (hold.releasedAt = cluster.now))
  }

  #note(op: NotedCall["op"], key: string, ifRevision: number | null = null, timeoutMs?: number): NotedCall {
    const { all } = this.#calls
    const call: NotedCall = {
      name: `${op}-${all.size}`,
      client: this.#client,
      op,
      key,
      ifRevision,
      timeoutMs: timeoutMs ?? this.#site.random.pick([300, 1000, 5000, 5000]),
      calledAt: this.#site.cluster.now,
      acknowledged: this.#acknowledged,
      returnedAt: Infinity,
      ending: { _tag: "Open" },
      sendings: 0,
      reachedLeaderAt: Infinity
    }
    all.set(call.name, call)
    return call
  }

  /** Makes the call, and notes its end. */
  #run(call: NotedCall, answer: Answer): Effect.Effect<unknown> {
    const { counts } = this.#calls
    const end = (exit: Exit.Exit<EntryOutput, ServiceError>): void => {
      const error = Option.getOrUndefined(Exit.findErrorOption(exit))
      call.returnedAt = this.#site.cluster.now
      call.ending = Exit.isSuccess(exit)
        ? { _tag: "Answered", output: exit.value }
        : error === undefined
        ? { _tag: "Aborted" }
        : { _tag: "Failed", error }
      counts[
        Exit.isSuccess(exit)
          ? "served"
          : !error
          ? "aborted"
          : error.applied === "unknown"
          ? "unknown"
          : "refused"
      ]++
      if (Exit.isFailure(exit) || call.op === "get") return
      this.#acknowledged = Math.max(this.#acknowledged, exit.value.revision)
      this.#seen.set(call.key, exit.value.revision)
    }
    return Effect.result(Effect.onExit(answer, (exit) => Effect.sync(() => end(exit))))
  }

  #repeat(pauseMs: number, action: () => Effect.Effect<unknown>): void {
    this.#start(Effect.gen({ self: this }, function*() {
      while (this.isActive) yield* Effect.andThen(action(), Effect.sleep(this.#site.random.exponential(pauseMs)))
    }))
  }

  #start(effect: Effect.Effect<unknown>) {
    const { cluster, host } = this.#site
    const fiber = Effect.runForkWith(host.context)(effect)
    fiber.addObserver((exit) => {
      if (Exit.isFailure(exit) && Cause.hasDies(exit.cause)) cluster.world.violate("I72", Cause.pretty(exit.cause))
    })
    return fiber
  }
}

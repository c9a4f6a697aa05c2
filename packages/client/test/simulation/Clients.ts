/** Callers that await each call, and give each write a key of its own. */
import { type DistKv, Op, type ServiceError } from "@distkv/core"
import { Cause, Effect, Exit, Stream } from "effect"
import type { Call } from "../../src/calls/Call.ts"
import { type ClientSite, makeClient } from "./ClientSite.ts"
import { type Ledger, timeoutMs } from "./Ledger.ts"
import type { LinkEvents } from "./SimLink.ts"

type Service = DistKv["Service"]

export interface ClientWorld extends ClientSite {
  readonly ledger: Ledger
  isLoaded: boolean
  /** False in a storm. */
  readonly hasOneFault: boolean
  /** The last time at which a fault began or ended. */
  changedAt: number
}

const findKey = (call: Call): string | undefined =>
  call.name === "set" ? call.args[0] : call.name === "txn" ? (call.args[0].then![0] as SetOp).set.key : undefined

type SetOp = ReturnType<typeof Op.set>

/** Makes one call, and notes it. `mustBeServed` gets the time of its start. */
const callOnce = (world: ClientWorld, kv: Service, key: string, mustBeServed: (startedAt: number) => boolean) =>
  Effect.suspend(() => {
    const { cluster, host, ledger, random } = world
    const [startedAt, began, { acknowledged }] = [cluster.now, host.runningMs, ledger]
    const what = random.pick(["get", "set", "txn"])
    const options = { timeout: timeoutMs }
    const call: Effect.Effect<{ readonly revision: number }, ServiceError> = what === "get"
      ? Effect.catchTag(kv.get("absent", options), "KeyNotFound", Effect.succeed)
      : what === "set"
      ? kv.set(key, "v", { ...options, ...random.pick([{ ifRevision: 0 }, {}]) })
      : kv.txn({ then: [Op.set(key, "v"), Op.get(key)] }, options)
    return Effect.map(Effect.result(call), (outcome) => {
      ledger.noteCall(`${what} ${key}`, outcome, host.runningMs - began, world.hasOneFault && mustBeServed(startedAt))
      if (what !== "get") ledger.noteWrite(key, outcome)
      else if (outcome._tag === "Success") ledger.noteRead(outcome.success.revision, acknowledged)
    })
  })

/** Sets one key three times at once. Over frames, the order may change while a fault begins or ends. */
const writeBurst = (world: ClientWorld, kv: Service, key: string): Effect.Effect<void> =>
  Effect.suspend(() => {
    const { cluster, ledger } = world
    const startedAt = cluster.now
    const writes = ["1", "2", "3"].map((value) => Effect.result(kv.set(key, value, { timeout: timeoutMs })))
    return Effect.map(Effect.all(writes, { concurrency: "unbounded" }), (outcomes) => {
      const isCalm = world.hasOneFault && startedAt - world.changedAt > settleMs
      if (isCalm || world.protocol === "http") ledger.noteBurst(key, outcomes)
    })
  })

/** A fault has settled after this time: its node has noticed it, and the others have elected a leader. */
const settleMs = 1500

/** Starts a client that lives on, with a watch; one whose writes have no numbers; and commands with a single call. */
export const startClients = (world: ClientWorld): void => {
  const { cluster, host, ledger, random } = world
  const start = (effect: Effect.Effect<unknown, unknown>) =>
    host.fork(effect).addObserver((exit) => {
      if (Exit.isFailure(exit)) cluster.world.violate("I73", Cause.pretty(exit.cause))
    })
  const repeat = (name: string, pauseMs: number, call: (key: string) => Effect.Effect<void>) =>
    start(Effect.gen(function*() {
      for (let i = 0; world.isLoaded; i++) {
        yield* Effect.andThen(call(`k/${name}/${i}`), Effect.sleep(random.exponential(pauseMs)))
      }
    }))
  const events: LinkEvents = {
    sent: (call) => {
      const key = findKey(call)
      if (key?.startsWith("k/") === true) ledger.noteSent(key)
    }
  }
  const [lasting] = makeClient(world, 0, events)
  for (const name of ["a", "b", "c"]) repeat(name, 100, (key) => callOnce(world, lasting, key, () => true))
  repeat("burst", 700, (key) => writeBurst(world, lasting, `ordered/${key}`))
  start(Stream.runForEach(
    lasting.watch({ prefix: "k/" }, { sinceRevision: 1 }),
    (message) => Effect.sync(() => ledger.noteWatched(message))
  ))
  // A write without a number is bound to its node. It can avoid a fault only if it can see it first.
  const isSettled = (startedAt: number) => world.topology !== "proxy" && startedAt - world.changedAt > settleMs
  const [unnumbered] = makeClient(world, Infinity, events)
  repeat("u", 200, (key) => callOnce(world, unnumbered, key, isSettled))
  repeat("once", 300, (key) =>
    Effect.suspend(() => {
      const [kv, close] = makeClient(world, 1, events)
      return Effect.map(callOnce(world, kv, key, isSettled), close)
    }))
}

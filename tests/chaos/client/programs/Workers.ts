/** The rest of the load: txns, `modify`, leases, a lock and a watch. */
import { type DistKv, Op } from "distkv"
import { Deferred, Effect, Fiber, Stream } from "effect"
import { pauseMs, readVersion, runBasicWorkers } from "./BasicWorkers.ts"
import {
  announceStart,
  answeredAt,
  check,
  countWrite,
  makeCounter,
  noteWrite,
  prefix,
  record,
  repeatStep,
  setup,
  slowMs,
  timeCall
} from "./Recorder.ts"

type Kv = DistKv["Service"]

const parseCount = (value: Uint8Array | undefined): number => Number(Buffer.from(value ?? []).toString())

/** The txn has no guard, so each execution raises the version. */
const runTxns = Effect.fnUntraced(function*(kv: Kv) {
  const counter = makeCounter("txn")
  yield* repeatStep(
    2 * pauseMs,
    (turn) => countWrite("txn", counter, kv.txn({ then: [Op.set(counter.key, `${turn}`)] }))
  )
  yield* readVersion(kv, counter)
})

const runModifiers = Effect.fnUntraced(function*(kv: Kv) {
  const counter = makeCounter("modified")
  const increment = kv.modify(counter.key, (entry) => [null, { value: String(parseCount(entry?.value) + 1) }])
  const worker = repeatStep(4 * pauseMs, () => countWrite("modify", counter, increment))
  yield* Effect.all([worker, worker], { concurrency: 2 })
  yield* Effect.ignore(
    Effect.map(timeCall("get", kv.get(counter.key)), ({ value }) => counter.stored = parseCount(value))
  )
})

/** A grant that is executed twice leaves a lease behind. Its time to live tells which load asked for it. */
const runLeases = Effect.fnUntraced(function*(kv: Kv) {
  const ttl = 3_600_000 + 1000 * setup.number
  const cycle = Effect.fnUntraced(function*(turn: number) {
    const { id } = yield* timeCall("grant", kv.leases.grant({ ttl }))
    noteWrite(yield* timeCall("leased set", kv.set(`${prefix}leased/${turn}`, "x", { lease: id })))
    const revoked = yield* timeCall("revoke", kv.leases.revoke(id))
    if (revoked.deleted > 0) noteWrite(revoked)
    check(revoked.deleted === 1, `a revoke deleted ${revoked.deleted} keys instead of one`)
  })
  yield* repeatStep(2 * pauseMs, cycle)
  yield* Effect.ignore(Effect.map(
    timeCall("list of leases", kv.leases.list()),
    (all) => record.leftLeases = all.filter((lease) => lease.ttl === ttl).length
  ))
})

/** A release that is lost leaves the lock held for 30 s, so the other caller gives up. */
const runLockers = (kv: Kv): Effect.Effect<unknown> => {
  let holders = 0
  let lastToken = 0
  const enter = (token: number) => {
    check(++holders === 1, "two callers hold the lock")
    check(token > lastToken, `the lock's token ${token} came after ${lastToken}`)
    lastToken = token
  }
  const hold = kv.withLock(`load${setup.number}`, { wait: "15 seconds" })((token) =>
    Effect.acquireUseRelease(
      Effect.sync(() => enter(token)),
      () => Effect.sleep(30),
      () => Effect.sync(() => holders--)
    )
  )
  const worker = repeatStep(pauseMs, () => timeCall("lock with its wait", hold))
  return Effect.all([worker, worker], { concurrency: 2 })
}

/** Holds a lock whose time to live is shorter than a fault, and takes it again if it was lost. */
export const runHolder = (kv: Kv): Effect.Effect<void> => {
  const hold = kv.withLock(`held${setup.number}`, { ttl: "5 seconds" })((_, { guard }) => {
    const confirm = Effect.filterOrFail(kv.txn({ if: [guard] }), ({ succeeded }) => succeeded, () => "the lock is lost")
    return repeatStep(200, () => timeCall("guard of the held lock", confirm))
  })
  return repeatStep(pauseMs, () => timeCall("lock that is held", hold))
}

const noteChanges = (watched: Array<number>, revision: number): void => {
  watched.push(revision)
  const at = answeredAt.get(revision)
  if (at !== undefined && Date.now() - at > slowMs) record.lateChanges.push({ name: "watch", at, ms: Date.now() - at })
}

export const runAllWorkers = Effect.fnUntraced(function*(kv: Kv) {
  const watched: Array<number> = record.watched = []
  const started = yield* Deferred.make<void>()
  const watch = yield* kv.watch({ prefix }).pipe(
    Stream.runForEach((message) => {
      if (message._tag === "Changes") noteChanges(watched, message.revision)
      return Deferred.succeed(started, undefined)
    }),
    Effect.match({ onFailure: String, onSuccess: () => "no error" }),
    Effect.map((reason) => check(false, `the watch ended with ${reason}`)),
    Effect.forkChild
  )
  yield* Effect.race(Deferred.await(started), Fiber.join(watch))
  yield* announceStart
  const workers = [runBasicWorkers(kv), runTxns(kv), runModifiers(kv), runLeases(kv), runLockers(kv)]
  yield* Effect.all(setup.holdsLock === true ? [...workers, runHolder(kv)] : workers, { concurrency: "unbounded" })
  const last = record.written.reduce((highest, revision) => Math.max(highest, revision), 0)
  for (let waited = 0; (watched.at(-1) ?? 0) < last && waited < 15_000; waited += 50) yield* Effect.sleep(50)
  yield* Fiber.interrupt(watch)
})

/** The service again, built from its twin, so that the service's laws can test the twin. */
import type * as Core from "@distkv/core"
import { Effect, type Exit, Option, Predicate, Schema, Stream } from "effect"
import { type DistKv, DistKvError, type Held, type Live, type LiveValueState, type LockContext } from "../src/index.ts"

/** The laws pass arguments of any kind, and this module passes them on unchecked. */
type Call = (...args: Array<never>) => unknown
type Convert = (result: never) => unknown

/** Gives the service's names to `type` and `code`, and removes the key that the twin adds to a `Put`. */
const restore = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(restore)
  if (value instanceof DistKvError) return Object.assign(value, { _tag: value.code })
  if (!Predicate.hasProperty(value, "type")) return value
  const { events, key, type, ...rest } = value as Record<string, unknown>
  return { _tag: type, ...type !== "Put" && { key }, ...rest, events: restore(events) }
}

const fail = (error: unknown) => error instanceof DistKvError ? Effect.fail(restore(error)) : Effect.die(error)

/** `place` is that of the call's options. An interruption aborts the call and waits for it. */
const toEffect = (call: Call, place: number, convert: Convert = restore) => (...args: Array<unknown>) =>
  Effect.callback<unknown, unknown>((resume, signal) => {
    const options = args[place] === undefined ? {} : args[place]
    const all = Object.assign([...args], { [place]: Predicate.isObject(options) ? { ...options, signal } : options })
    const settled = Promise.resolve(call(...all as Array<never>))
      .then((result) => resume(Effect.succeed(convert(result as never))), (error) => resume(fail(error)))
    return Effect.promise(() => settled)
  })

const toStream = (call: Call, convert: Convert = restore) => (...args: Array<unknown>) =>
  Stream.fromAsyncIterable(call(...args as Array<never>) as AsyncIterable<never>, restore).pipe(Stream.map(convert))

/** A call whose result is released with the scope. */
const toScoped = (call: Call, place: number, convert: Convert) => (...args: Array<unknown>) =>
  Effect.acquireRelease(
    toEffect(call, place, (held) => held)(...args),
    (held) => Effect.promise(async () => await (held as Held | null)?.[Symbol.asyncDispose]()),
    { interruptible: true }
  ).pipe(Effect.map((held) => convert(held as never)))

const toHeld = (held: Held & { readonly proclaim?: Call }) => {
  const release = Effect.promise(() => held[Symbol.asyncDispose]())
  const proclaim = held.proclaim && toEffect(held.proclaim, 1)
  return { ...held, lost: Effect.promise(() => held.lost), release, resign: release, proclaim }
}

const toGuarded =
  (call: DistKv["withLock" | "whileLeader"]) =>
  (name: string, options: unknown) =>
  (body: Core.Guarded<unknown, unknown, unknown, never>) => {
    const run = ({ signal, ...held }: LockContext & { readonly proclaim?: Call }) => {
      const proclaim = held.proclaim && toEffect(held.proclaim, 1)
      return Effect.runPromiseExit(
        Effect.isEffect(body) ? body : body(held.token as Core.Revision, { ...held, proclaim }),
        { signal }
      )
    }
    return Effect.flatten(toEffect(call, 2)(name, run, options) as Effect.Effect<Exit.Exit<unknown, unknown>, unknown>)
  }

const toValueState = ({ invalid, value, ...status }: LiveValueState<unknown>) => ({
  ...status,
  value: Option.fromNullOr(value),
  invalid: Option.fromNullOr(invalid)
})

const toLive = (call: Call, isMap: boolean) => (key: string, schema: Schema.Codec<unknown>, options: unknown) =>
  toScoped(call, 2, (live: Live<never> & { readonly get: (key?: string) => unknown }) => {
    const convert = isMap ? restore : toValueState
    const get = (key?: string) => Effect.sync(() => Option.fromNullOr(live.get(key)))
    const state = Effect.sync(() => convert(live.state()))
    return { get: isMap ? get : get(), state, changes: toStream(live.changes, convert)() }
  })(key, Schema.isSchema(schema) ? Schema.toStandardSchemaV1(schema) : schema, options)

const toEffects = <Name extends string>(calls: Record<NoInfer<Name>, Call>, places: Record<Name, number>) =>
  Object.fromEntries(
    Object.entries<number>(places).map(([name, place]) => [name, toEffect(calls[name as Name], place)])
  )

export const reverse = (kv: DistKv): Core.DistKv["Service"] =>
  ({
    ...toEffects(kv, { getMany: 1, list: 0, set: 2, setMany: 1, delete: 1, deleteRange: 0, modify: 2, txn: 1 }),
    ...toEffects(kv, { openSession: 0, outcome: 2, compact: 1, join: 1, transferLeadership: 1 }),
    get: (key: string, options: unknown) =>
      Effect.filterOrElse(toEffect(kv.get, 1)(key, options), Predicate.isNotNull, () =>
        Effect.flatMap(
          toEffect(kv.getMany, 1)([key], options),
          (read) => Effect.fail({ ...read as object, _tag: "KeyNotFound", key, applied: null })
        )),
    entries: toStream(kv.entries),
    watch: toStream(kv.watch),
    snapshot: toStream(kv.snapshot),
    status: toEffect(kv.status, 0)(),
    metrics: toEffect(kv.metrics, 0)(),
    stopped: toEffect(kv.stopped, 0)(),
    leases: toEffects(kv.leases, { grant: 1, keepAlive: 1, revoke: 1, get: 1, list: 0 }),
    members: {
      ...toEffects(kv.members, { add: 1, remove: 1, promote: 1, demote: 1, updateAddress: 2 }),
      list: toEffect(kv.members.list, 0)()
    },
    lease: toScoped(kv.lease, 1, toHeld),
    lock: toScoped(kv.lock, 1, toHeld),
    tryLock: toScoped(kv.tryLock, 1, (lock: Held | null) => Option.map(Option.fromNullOr(lock), toHeld)),
    withLock: toGuarded(kv.withLock),
    whileLeader: toGuarded(kv.whileLeader),
    election: (name: string, options: never) => {
      const election = kv.election(name, options)
      return {
        campaign: toScoped(election.campaign, 1, toHeld),
        leader: toEffect(election.leader, 0, Option.fromNullOr)(),
        observe: toStream(election.observe, Option.fromNullOr)(),
        resign: Effect.promise(election.resign)
      }
    },
    live: toLive(kv.live, false),
    liveMap: toLive(kv.liveMap, true)
  }) as unknown as Core.DistKv["Service"]

/** `live` and `liveMap`. */
import { Deferred, Effect, Option, Result, Schema, type Scope, Stream } from "effect"
import type { DistKv, WatchRange } from "../../DistKv.ts"
import type { ReadError } from "../../DistKvError.ts"
import type { LiveMap, LiveMapState, LiveOptions, LiveValue, LiveValueState, Recipes } from "../../DistKvRecipes.ts"
import { nameThrown } from "../../domain/calls/nameThrown.ts"
import type { Entry, Key } from "../../domain/Entry.ts"
import { checkMillis, checkOptions, refuse, schemaRule } from "../Arguments.ts"
import { follow, type Update } from "../Follow.ts"
import { inOwnScope } from "../Hold.ts"
import { awaitReadyOver, type ReadyStore } from "../Ready.ts"
import { keepFollowing, now, pauseAfter, sleepUntil } from "../Store.ts"
import { LiveCopy } from "./LiveCopy.ts"
import { findEarlierValue } from "./LiveHistory.ts"

type LiveStore = ReadyStore & Pick<DistKv["Service"], "get">

const utf8 = new TextDecoder("utf-8", { fatal: true })

/** Decodes an entry's value, or tells why it does not decode. */
export type LiveDecoder<A, R> = (entry: Entry) => Effect.Effect<Result.Result<A, string>, never, R>

const makeDecoder = <A, R>(schema: Schema.Codec<A, unknown, R, unknown>, format: "json" | "text") => {
  const decode = Schema.decodeUnknownEffect(
    format === "json" ? Schema.fromJsonString(Schema.toCodecJson(schema)) : schema
  )
  return ({ value }: Entry): Effect.Effect<Result.Result<A, string>, never, R> =>
    Effect.try({ try: () => utf8.decode(value), catch: () => "the value is not valid UTF-8" }).pipe(
      Effect.flatMap((text) => Effect.mapError(decode(text), ({ message }) => message)),
      // A transformation that throws on one value must not end the watch.
      Effect.catchDefect((defect) => Effect.fail(nameThrown(defect))),
      Effect.result
    )
}

const open = Effect.fnUntraced(function*<A, R>(
  kv: LiveStore,
  range: WatchRange,
  schema: Schema.Codec<A, unknown, R, unknown>,
  options: LiveOptions = {}
): Effect.fn.Return<LiveCopy<A>, ReadError, R | Scope.Scope> {
  yield* checkOptions(options, ["format", "staleAfter", "awaitReady"])
  const { format = "json" } = options
  if (!Schema.isSchema(schema)) return yield* refuse(`the second argument ${schemaRule}`)
  if (format !== "json" && format !== "text") return yield* refuse('format must be "json" or "text"')
  return yield* openCopy(kv, range, "", makeDecoder(schema, format), options)
})

/** Returns once the copy has the present entries. Its keys are relative to `prefix`. */
export const openCopy = Effect.fnUntraced(function*<A, R>(
  kv: LiveStore,
  range: WatchRange,
  prefix: string,
  decode: LiveDecoder<A, R>,
  { awaitReady = false, staleAfter = 3000 }: LiveOptions = {}
): Effect.fn.Return<LiveCopy<A>, ReadError, R | Scope.Scope> {
  if (typeof awaitReady !== "boolean") return yield* refuse("awaitReady must be true or false")
  const silence = yield* checkMillis("staleAfter", staleAfter, 100, 3_600_000, "from 100 milliseconds to 1 hour")
  const begin = start(kv, range, prefix, decode, silence)
  while (awaitReady) {
    yield* awaitReadyOver(kv)
    // The leader may be lost again before the first read.
    const begun = yield* Effect.result(begin)
    if (Result.isSuccess(begun)) return begun.success
    yield* pauseAfter(kv, begun.failure)
  }
  return yield* begin
})

const warn = ({ key }: Entry, reason: string): Effect.Effect<void> =>
  Effect.logWarning(`the value of ${JSON.stringify(key)} does not decode, so its live copy ignores it: ${reason}`)

const removePrefix = (update: Update, { length }: string): Update => ({
  ...update,
  deleted: update.deleted.map((key) => key.slice(length) as Key),
  entries: update.entries.map((entry) => ({ ...entry, key: entry.key.slice(length) as Key }))
})

const start = Effect.fnUntraced(function*<A, R>(
  kv: LiveStore,
  range: WatchRange,
  prefix: string,
  decode: LiveDecoder<A, R>,
  silence: number
): Effect.fn.Return<LiveCopy<A>, ReadError, R | Scope.Scope> {
  const progress = Math.floor(silence / 3)
  const copy = new LiveCopy<A>()
  const ready = yield* Deferred.make<void, ReadError>()
  let heardAt = yield* now

  // Like the watch, this fails only at the start, and later outlasts outages.
  const recall = (entry: Entry): Effect.Effect<ReadonlyArray<readonly [string, A]>, ReadError, R> =>
    findEarlierValue(kv.get, entry, decode).pipe(
      Effect.map((found) => Option.toArray(found).map((value) => [entry.key, value] as const)),
      Effect.catch((error) =>
        Deferred.isDoneUnsafe(ready) ? Effect.flatMap(pauseAfter(kv, error), () => recall(entry)) : Effect.fail(error)
      )
    )
  const take = Effect.fnUntraced(function*(update: Update) {
    const decoded = yield* Effect.forEach(update.entries, decode)
    const invalid = update.isReset ? update.entries.filter((_, place) => Result.isFailure(decoded[place]!)) : []
    const earlier = invalid.length === 0 ? [] : yield* Effect.forEach(invalid, recall, { concurrency: 16 })
    for (const [place, result] of decoded.entries()) {
      if (Result.isFailure(result)) yield* warn(update.entries[place]!, result.failure)
    }
    heardAt = yield* now
    copy.apply(
      prefix === "" ? update : removePrefix(update, prefix),
      decoded,
      earlier.flat().map(([key, value]) => [key.slice(prefix.length), value])
    )
    yield* Deferred.succeed(ready, undefined)
  })
  // A node reports progress only while it is in contact with a leader.
  const noticeSilence = sleepUntil(() => heardAt + silence).pipe(
    Effect.map(() => copy.loseLeader()),
    Effect.andThen(Effect.sleep(progress)),
    Effect.forever
  )
  const followOnce = (recovered: Effect.Effect<void>) =>
    Effect.catch(
      Stream.runForEach(follow(kv, range, progress), (update) => Effect.andThen(take(update), recovered)),
      (error) => {
        // The first failure goes to the caller, if it still waits.
        if (!Deferred.isDoneUnsafe(ready)) return Effect.asVoid(Deferred.fail(ready, error))
        copy.loseLeader()
        return Effect.fail(error)
      }
    )
  const title = `the live copy of "${String(range.key ?? range.prefix)}"`
  const run = Effect.raceFirst(keepFollowing(kv, title, followOnce), noticeSilence)
  return yield* inOwnScope(Effect.fnUntraced(function*(scope) {
    const fiber = yield* Effect.forkIn(run, scope)
    fiber.addObserver((exit) => {
      if (exit._tag === "Failure") copy.end(exit.cause)
      Deferred.doneUnsafe(ready, exit)
    })
    return yield* Effect.as(Deferred.await(ready), copy)
  }))
})

/** A decoded value may itself be undefined. */
const lookUp = <A>(map: ReadonlyMap<string, A>, key: string): Option.Option<A> =>
  map.has(key) ? Option.some(map.get(key) as A) : Option.none()

const selectKey = <A>(key: string, { invalid, values, ...status }: LiveMapState<A>): LiveValueState<A> => ({
  ...status,
  value: lookUp(values, key),
  invalid: lookUp(invalid, key)
})

export const viewValue = <A>(copy: LiveCopy<A>, key: string): LiveValue<A> => ({
  get: Effect.sync(() => lookUp(copy.values, key)),
  state: Effect.sync(() => selectKey(key, copy.state())),
  changes: Stream.map(copy.changes(), (state) => selectKey(key, state))
})

export const viewMap = <A>(copy: LiveCopy<A>): LiveMap<A> => ({
  get: (key) => Effect.sync(() => lookUp(copy.values, key)),
  state: Effect.sync(() => copy.state()),
  changes: copy.changes()
})

export const liveOver = (kv: LiveStore): Pick<Recipes, "live" | "liveMap"> => ({
  live: (key, schema, options) => Effect.map(open(kv, { key }, schema, options), (copy) => viewValue(copy, key)),
  liveMap: (prefix, schema, options) => Effect.map(open(kv, { prefix }, schema, options), viewMap)
})

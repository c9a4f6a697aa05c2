/** The indexes of one collection: the check of their definitions, and what they demand of its writes. */
import { Effect, Exit } from "effect"
import type { CallOptions, DistKv } from "../../DistKv.ts"
import { InvalidRequest, type ReadError } from "../../DistKvError.ts"
import { capture, findUnknownName } from "../../domain/calls/Capture.ts"
import type { Key } from "../../domain/Entry.ts"
import { findSpecFlaw, type IndexSpec, maxIndexesPerKey } from "../../domain/indexes/Definition.ts"
import {
  type IndexValue,
  isIndexValue,
  isTooDeep,
  maxDepth,
  parseRecord,
  readField
} from "../../domain/indexes/IndexKeys.ts"
import { toCopyKey } from "../../domain/indexes/Layout.ts"
import { now } from "../../recipes/Store.ts"
import { type Checked, checkTimeout, invalid, isObject } from "../../requests/Checks.ts"
import { writeOptions } from "../../requests/WriteChecks.ts"
import { type Codec, runCodec } from "../Codec.ts"
import { toIsoTime } from "../fields/StoredJson.ts"
import { Declaration } from "./Declaration.ts"

type Store = DistKv["Service"]

const definitionNames = new Set(["on", "unique"])

const checkDefinition = (prefix: string, name: string, given: unknown): Checked<IndexSpec> => {
  const refuse = (flaw: string) => invalid(`the index ${JSON.stringify(name)} of ${JSON.stringify(prefix)}: ${flaw}`)
  if (!isObject(given)) return refuse('it must be an object, such as { on: ["email"], unique: true }')
  const unknown = findUnknownName(given, definitionNames)
  if (unknown !== undefined) return refuse(`unknown option ${JSON.stringify(unknown)}; the options are: on, unique`)
  const { on, unique = false } = given as { readonly on?: unknown; readonly unique?: unknown }
  if (typeof unique !== "boolean") return refuse("unique must be true or false")
  const flaw = findSpecFlaw(prefix, on)
  return flaw === null ? { prefix: prefix as Key, on: on as ReadonlyArray<Key>, unique } : refuse(flaw)
}

/** True if `stored` is `read`, or the only form of it as a numeral, a plain date or milliseconds since 1970. */
const isSpellingOf = (stored: unknown, read: IndexValue): boolean =>
  stored === read || stored === String(read) || (typeof stored === "string" && read === `${stored}T00:00:00.000Z`) ||
  (Number.isInteger(stored) && read === toIsoTime(stored as number))

export class IndexSet {
  readonly kv: Store
  readonly byName: ReadonlyMap<string, Declaration>
  private readonly all: ReadonlyArray<Declaration>
  private readonly unique: ReadonlyArray<Declaration>
  readonly paths: ReadonlyArray<ReadonlyArray<string>>

  private constructor(kv: Store, specs: ReadonlyMap<string, IndexSpec>) {
    this.kv = kv
    this.byName = new Map(Array.from(specs, ([name, spec]) => [name, Declaration.of(kv, spec)]))
    this.all = [...this.byName.values()]
    this.unique = this.all.filter(({ spec }) => spec.unique)
    this.paths = Array.from(new Set(this.all.flatMap(({ spec }) => spec.on)), (path) => path.split("."))
  }

  /** Null if there are no definitions. */
  static make(kv: Store, prefix: string, definitions: unknown, isJson: boolean): Checked<IndexSet | null> {
    if (definitions === undefined) return null
    if (!isObject(definitions)) return invalid('indexes must be an object, such as { byEmail: { on: ["email"] } }')
    const specs = new Map<string, IndexSpec>()
    for (const [name, given] of Object.entries(definitions)) {
      const spec = checkDefinition(prefix, name, capture(given))
      if (spec instanceof InvalidRequest) return spec
      specs.set(name, spec)
    }
    if (specs.size === 0) return null
    if (!isJson) return invalid('indexes need the format "json"')
    return new Set(Array.from(specs.values(), toCopyKey)).size > maxIndexesPerKey
      ? invalid(`a collection has at most ${maxIndexesPerKey} indexes`)
      : new IndexSet(kv, specs)
  }

  /** Begins the declarations that are still missing, and does not wait for them. */
  readonly declare: Effect.Effect<void> = Effect.suspend(() =>
    this.all.every(({ isDeclared }) => isDeclared)
      ? Effect.void
      : Effect.forEach(this.all, (one) => one.declareInBackground(this.kv), { discard: true })
  )

  /** Fails if the indexes would not find this record by what it reads as. Returns an `Exit` if the codec does. */
  checkRecord<A>(codec: Pick<Codec<A>, "decode" | "toView">, bytes: Uint8Array): Effect.Effect<Uint8Array, string> {
    if (isTooDeep(bytes)) {
      return Exit.fail(
        `an index cannot hold a record that nests more than ${maxDepth} deep; store that part as a string`
      )
    }
    const { toView } = codec
    if (toView === undefined) return Exit.succeed(bytes)
    const stored = parseRecord(bytes)
    return Effect.flatMapEager(Effect.flatMapEager(runCodec(codec.decode, bytes), toView), (view) => {
      const path = this.paths.find((one) => {
        const read = readField(view, one)
        return isIndexValue(read) && !isSpellingOf(readField(stored, one), read)
      })
      return path === undefined ? Exit.succeed(bytes) : Exit.fail(
        `the indexed field "${
          path.join(".")
        }" cannot be stored as it reads, and an index has what is stored. Convert ` +
          "the field before the write or after the read, instead of in the schema"
      )
    })
  }

  /** Waits until the unique indexes are ready. Returns the rest of the timeout. A refused index stops no delete. */
  readonly awaitWritable = Effect.fnUntraced({ self: this }, function*(
    this: IndexSet,
    timeoutMs: number,
    isDelete: boolean
  ): Effect.fn.Return<number, ReadError> {
    const deadline = (yield* now) + timeoutMs
    yield* this.declare
    for (const one of this.unique) {
      if (one.isWritable) continue
      const waited = one.awaitReady(this.kv, deadline - (yield* now))
      yield* Effect.catch(
        waited,
        (error) => one.isWritable || (isDelete && error._tag === "InvalidRequest") ? Effect.void : Effect.fail(error)
      )
    }
    return Math.max(1, deadline - (yield* now))
  })

  /**
   * Makes a write once the unique indexes are ready. A delete adds no entry, and must work on a full disk, where the
   * filling pauses. So it waits only behind other writes of its key.
   */
  whenWritable<Options extends CallOptions | undefined, A, E>(
    key: string,
    isDelete: boolean,
    options: Options,
    write: (options: Options) => Effect.Effect<A, E>
  ): Effect.Effect<A, E | ReadError> {
    return Effect.suspend((): Effect.Effect<A, E | ReadError> => {
      const { unique } = this
      const isFree = isDelete
        ? !unique.some(({ waitingWrites }) => waitingWrites.has(key))
        : unique.every(({ isWritable }) => isWritable)
      if (isFree) return Effect.flatMap(this.declare, () => write(options))
      const total = checkTimeout(writeOptions.call, { timeout: options?.timeout })
      if (total instanceof InvalidRequest) return Effect.fail(total)
      this.countWaiting(key, 1)
      return Effect.flatMap(
        Effect.ensuring(this.awaitWritable(total, isDelete), Effect.sync(() => this.countWaiting(key, -1))),
        (timeout) => write({ ...options, timeout })
      )
    })
  }

  private countWaiting(key: string, change: number): void {
    for (const { waitingWrites } of this.unique) {
      const count = (waitingWrites.get(key) ?? 0) + change
      if (count === 0) waitingWrites.delete(key)
      else waitingWrites.set(key, count)
    }
  }
}

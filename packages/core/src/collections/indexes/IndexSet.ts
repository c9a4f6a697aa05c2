/** The indexes of one collection, and what they demand of its writes. */
import { Effect, Exit } from "effect"
import type { DistKv } from "../../DistKv.ts"
import { InvalidRequest, type ReadError } from "../../DistKvError.ts"
import { toIndexShape } from "../../domain/indexes/Definition.ts"
import { type IndexField, isTooDeep, parseRecord } from "../../domain/indexes/IndexKeys.ts"
import { now } from "../../recipes/Store.ts"
import { type Checked } from "../../requests/Checks.ts"
import type { Precondition } from "../../requests/order/Preconditions.ts"
import { type Codec, runCodec, runDecoder } from "../Codec.ts"
import { type Disagreement, explainDisagreement, explainNull, findDisagreement, type Reader } from "./Agreement.ts"
import { Declaration } from "./Declaration.ts"
import { checkDefinitions } from "./Definitions.ts"
import { type IndexSource, tooDeep } from "./OlderRecords.ts"

/** An index of a collection. */
export interface OwnIndex extends IndexSource {
  readonly fields: ReadonlyArray<IndexField>
  readonly declaration: Declaration
}

export class IndexSet implements Precondition {
  readonly byName: ReadonlyMap<string, OwnIndex>
  readonly paths: ReadonlyArray<ReadonlyArray<string>>
  private readonly all: ReadonlyArray<OwnIndex>
  private readonly unique: ReadonlyArray<OwnIndex>
  private readonly fields: ReadonlyArray<IndexField>

  private constructor(byName: ReadonlyMap<string, OwnIndex>) {
    this.byName = byName
    this.all = [...byName.values()]
    this.unique = this.all.filter(({ spec }) => spec.unique)
    this.fields = this.all.flatMap(({ fields }) => fields)
    this.paths = this.fields.map(({ path }) => path)
  }

  /** Null if there are no definitions. */
  static make<A, In>(
    kv: DistKv["Service"],
    prefix: string,
    given: unknown,
    codec: Codec<A, In>
  ): Checked<IndexSet | null> {
    const definitions = checkDefinitions(prefix, given)
    if (definitions instanceof InvalidRequest) return definitions
    const named = Array.from(definitions, ([name, { refusesNulls, spec }]): [string, OwnIndex] => {
      const [{ fields }, declaration] = [toIndexShape(spec, 0), Declaration.of(kv, spec)]
      return [name, { spec, refusesNulls, kv, codec: codec as Reader<unknown>, fields, declaration }]
    })
    return named.length === 0 ? null : new IndexSet(new Map(named))
  }

  /** Begins the declarations that are still missing, and does not wait for them. */
  readonly declare: Effect.Effect<void> = Effect.suspend(() =>
    this.all.every(({ declaration }) => declaration.isDeclared)
      ? Effect.void
      : Effect.flatMap(now, (at) => this.startDue(at, false))
  )

  /** True if the unique indexes are ready. */
  readonly isMet: Effect.Effect<boolean> = Effect.flatMap(
    now,
    (at) => Effect.mapEager(this.startDue(at, true), () => this.unique.every((one) => one.declaration.isWritable(at)))
  )

  readonly awaitMet = Effect.fnUntraced({ self: this }, function*(
    this: IndexSet,
    timeoutMs: number
  ): Effect.fn.Return<void, ReadError> {
    const began = yield* now
    if (yield* this.isMet) return
    for (const index of this.unique) {
      const { declaration } = index
      if (declaration.isWritable(began)) continue
      const waited = declaration.awaitReady(index, began + timeoutMs - (yield* now))
      yield* Effect.catch(waited, (error) => declaration.isUnused ? Effect.void : Effect.fail(error))
    }
  })

  /** The bytes to store, unless an index would not find them by what they read as. An `Exit` if the codec's is. */
  checkRecord(
    bytes: Uint8Array,
    untidy?: { readonly path: string; readonly value: unknown }
  ): Effect.Effect<Uint8Array, string> {
    const stored = parseRecord(bytes)
    if (stored === undefined && isTooDeep(bytes)) return Exit.fail(`it ${tooDeep}`)
    for (const [name, { fields, refusesNulls }] of this.byName) {
      const flaw = refusesNulls ? explainNull(fields, stored) : null
      if (flaw !== null) return Exit.fail(`for the index ${JSON.stringify(name)}, it ${flaw}`)
    }
    const { codec } = this.all[0]!
    if (codec.toView === undefined) return Exit.succeed(bytes)
    const judge = (value: unknown, found: Disagreement | null): Effect.Effect<Uint8Array, string> => {
      if (found === null && (untidy === undefined || codec.isSame!(untidy.value, value))) return Exit.succeed(bytes)
      if (found?.readDefault !== undefined) return Exit.fail(`it ${explainDisagreement(found)}`)
      // A schema that encodes may tidy a field only when it decodes. What it has read is then written instead.
      if (untidy === undefined && codec.normalize === undefined) {
        const { path } = found!
        return Effect.flatMapEager(runCodec(codec.encode, value), (tidied) => this.checkRecord(tidied, { path, value }))
      }
      return Exit.fail(
        `the indexed field ${JSON.stringify((untidy ?? found)!.path)} cannot be stored as it reads, and an index has ` +
          "what is stored. Convert the field before the write or after the read, instead of in the schema"
      )
    }
    return Effect.flatMapEager(runDecoder(codec.decode, bytes), (value) => {
      const finding = findDisagreement(codec, this.fields, { bytes, stored, value }, true)
      return Effect.flatMapEager(finding, (found) => judge(value, found))
    })
  }

  private startDue(at: number, isWrite: boolean): Effect.Effect<void> {
    const due = this.all.filter(({ declaration }) => declaration.isDue(at, isWrite))
    return due.length === 0 ? Effect.void : Effect.forEach(due, (one) => one.declaration.start(one), { discard: true })
  }
}

/**
 * Adds an index, unless the store has it or too many others, and takes the first step of its filling.
 *
 * Payload: the most records of that step u16, and the definition as in `formats/IndexSpecCodec.ts`.
 */
import { getU16, putU16 } from "../../../domain/Bytes.ts"
import type { CommandOf, Outcome } from "../../../domain/Command.ts"
import { findSpecFlaw, type IndexSpec, maxIndexes, maxIndexesPerKey } from "../../../domain/indexes/Definition.ts"
import { toEntryBase } from "../../../domain/indexes/Layout.ts"
import { recordHeaderBytes } from "../../../domain/LogEntry.ts"
import { putSpec, readSpec, specBytes } from "../../../formats/IndexSpecCodec.ts"
import { newRecord } from "../../../formats/RecordHeader.ts"
import type { IndexSource } from "../../indexes/EntryPlan.ts"
import { type Index, makeIndex } from "../../tables/Indexes.ts"
import { type Definition, ordinary } from "../Definition.ts"
import { nothing } from "../KeyValue.ts"
import { RangeSearch, takeFirst } from "../RangeSearch.ts"
import { fill, prepareFilling, readStep, scanPrefix } from "./IndexSteps.ts"

/** The revision of the declaration, unless a key from before level 5 has the form of one of its entries. */
const chooseId = (source: IndexSource, prefix: string): number => {
  let id = Math.max(source.revision, source.tables.indexes.all.at(-1)?.id ?? 0) + 1
  while (takeFirst(source, scanPrefix(toEntryBase(prefix, id)), 1).length > 0) id++
  return id
}

/** The new index, or the outcome of a declaration that changes nothing. */
const decide = (source: IndexSource, spec: IndexSpec): Index | Outcome => {
  const { revision, tables: { indexes } } = source
  if (indexes.findSame(spec) !== undefined) return { _tag: "Done", revision }
  if (indexes.all.length >= maxIndexes) return { _tag: "TooManyEntries", revision, limit: maxIndexes }
  return indexes.countCovering(spec.prefix) >= maxIndexesPerKey
    ? { _tag: "TooManyEntries", revision, limit: maxIndexesPerKey }
    : makeIndex(spec, chooseId(source, spec.prefix))
}

export const declareIndex: Definition<CommandOf<"DeclareIndex">> = {
  ...ordinary,

  encode: ({ most, spec }) => {
    const record = newRecord(2 + specBytes(spec))
    putSpec(record, putU16(record, recordHeaderBytes, most), spec)
    return record
  },

  read: (reader) => ({ _tag: "DeclareIndex", most: readStep(reader), spec: readSpec(reader) }),

  guessChanges: (record) => getU16(record, recordHeaderBytes),

  prepare: ({ most, spec }, source) => {
    const index = decide(source, spec)
    return "_tag" in index ? new RangeSearch(source, [], 0) : prepareFilling(source, index, most)
  },

  apply: (view, counters, { most, spec }, cluster) => {
    const index = decide(cluster, spec)
    return "_tag" in index ? nothing(index) : fill(view, counters, cluster, index, most)
  },

  isForwardable: ({ spec }) => findSpecFlaw(spec.prefix, spec.on) === null,
  mayChange: () => true
}

/**
 * Adds an index, unless the store has it or too many others, and takes the first step of its filling.
 *
 * Payload: the most records of that step u16, and the definition as in `formats/IndexSpecCodec.ts`.
 */
import { getU16, putU16 } from "../../../domain/Bytes.ts"
import type { CommandOf, Outcome } from "../../../domain/Command.ts"
import { findIndexLimits, findSpecFlaw } from "../../../domain/indexes/Definition.ts"
import { toEntryBase } from "../../../domain/indexes/Layout.ts"
import { recordHeaderBytes } from "../../../domain/LogEntry.ts"
import { type OwnedSpec, putSpec, readSpec, specBytes } from "../../../formats/IndexSpecCodec.ts"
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
const decide = (source: IndexSource, command: OwnedSpec): Index | Outcome => {
  const { membership, revision, tables: { indexes } } = source
  const { owner, spec } = command
  const { perKey, perStore } = findIndexLimits(membership)
  if (indexes.findSame(spec) !== undefined) return { _tag: "Done", revision }
  // A credential must hold fewer than are free, so it always leaves room for others.
  const held = owner === undefined ? 0 : indexes.all.filter((index) => index.owner === owner).length
  if (held >= perStore - indexes.all.length) return { _tag: "TooManyEntries", revision, limit: perStore }
  return indexes.countCovering(spec.prefix) >= perKey
    ? { _tag: "TooManyEntries", revision, limit: perKey }
    : makeIndex(command, chooseId(source, spec.prefix))
}

export const declareIndex: Definition<CommandOf<"DeclareIndex">> = {
  ...ordinary,

  encode: (command) => {
    const record = newRecord(2 + specBytes(command))
    putSpec(record, putU16(record, recordHeaderBytes, command.most), command)
    return record
  },

  read: (reader) => ({ _tag: "DeclareIndex", most: readStep(reader), ...readSpec(reader) }),

  guessChanges: (record) => getU16(record, recordHeaderBytes),

  prepare: (command, source) => {
    const index = decide(source, command)
    return "_tag" in index ? new RangeSearch(source, [], 0) : prepareFilling(source, index, command.most)
  },

  apply: (view, counters, command, cluster) => {
    const index = decide(cluster, command)
    return "_tag" in index ? nothing(index) : fill(view, counters, cluster, index, command.most)
  },

  isForwardable: ({ spec }) => findSpecFlaw(spec) === null,
  mayChange: () => true
}

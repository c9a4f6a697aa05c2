/** Gives the service's entries the methods `text` and `json`. */
import type { Consistency, Content, Entry, EntryInfo, ReadEntry, ReadInfo } from "../api/Keys.ts"

type Plain = EntryInfo & { readonly value: Uint8Array }

/** A leading byte order mark is a part of the value. */
const utf8 = new TextDecoder("utf-8", { ignoreBOM: true })

export abstract class Readable implements Content {
  declare readonly value: Uint8Array

  text(): string {
    return utf8.decode(this.value)
  }

  json(): unknown {
    const text = this.text()
    try {
      return JSON.parse(text)
    } catch {
      // The parser's own message quotes the value.
      throw new SyntaxError("the value is not valid JSON")
    }
  }
}

export class StoredEntry extends Readable implements Entry {
  declare readonly key: string
  declare readonly value: Uint8Array
  declare readonly createRevision: number
  declare readonly modRevision: number
  declare readonly version: number
  declare readonly leaseId: number | null
  declare readonly ttl?: number
  declare readonly expiresInMs?: number

  constructor(entry: Plain, value: Uint8Array = entry.value) {
    super()
    this.key = entry.key
    this.value = value
    this.createRevision = entry.createRevision
    this.modRevision = entry.modRevision
    this.version = entry.version
    this.leaseId = entry.leaseId
    if (entry.ttl !== undefined) this.ttl = entry.ttl
    if (entry.expiresInMs !== undefined) this.expiresInMs = entry.expiresInMs
  }
}

export class FoundEntry extends StoredEntry implements ReadEntry {
  declare readonly revision: number
  declare readonly consistency: Consistency

  constructor(entry: Plain & ReadInfo, value: Uint8Array) {
    super(entry, value)
    this.revision = entry.revision
    this.consistency = entry.consistency
  }
}

export const toEntry = (entry: Plain): Entry => new StoredEntry(entry)

export const toEntryOrNull = (entry: Plain | null): Entry | null => entry === null ? null : new StoredEntry(entry)

/** Converts the field `previous` of a result, if it has one. */
export const withPrevious = <Result extends { readonly previous?: Plain | null | undefined }>(
  result: Result
): Omit<Result, "previous"> & { readonly previous?: Entry | null | undefined } =>
  result.previous == null ? result as Omit<Result, "previous"> : { ...result, previous: toEntry(result.previous) }

/** Converts the field `entries` of a result. */
export const withEntries = <Result extends { readonly entries: ReadonlyArray<Plain> }>(
  result: Result
): Omit<Result, "entries"> & { readonly entries: ReadonlyArray<Entry> } => ({
  ...result,
  entries: result.entries.map(toEntry)
})

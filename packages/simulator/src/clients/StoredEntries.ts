/** The entries of the sequential store, and the ranges that commands select from them. */
import type { KeyRange } from "@distkv/core/internal/simulator"
import type { ShownEntry } from "./EntryModel.ts"

export interface StoredEntry extends ShownEntry {
  readonly createRevision: number
  readonly version: number
}

export const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b))

export const isIn = (range: KeyRange, key: string): boolean => {
  switch (range._tag) {
    case "All":
      return true
    case "Prefix":
      return key.startsWith(range.prefix)
    case "Between": {
      const bytes = Buffer.from(key)
      return (range.from === null || Buffer.compare(bytes, Buffer.from(range.from)) >= 0) &&
        (range.to === null || Buffer.compare(bytes, Buffer.from(range.to)) < 0)
    }
  }
}

/** A range delete leaves out the keys of indexes. */
export const isDeletable = (range: KeyRange, key: string): boolean =>
  isIn(range, key) && !key.startsWith(".distkv/index/")

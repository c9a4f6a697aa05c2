/** The bounds of pages of entries. */
import { compareKeys } from "../../domain/Entry.ts"
import { intersect, type KeyInterval, keysWith } from "../../domain/KeyInterval.ts"
import type { Scan } from "../../ports/StateStore.ts"

/** The most bytes of keys and values in a page. */
export const pageBytes: number = 4 * 1024 * 1024

/** The keys of a scan; null if it can have none. */
export const toInterval = ({ from, prefix, to }: Scan): KeyInterval | null =>
  intersect({ from: from ?? "", to }, keysWith(prefix ?? ""))

/** Begins a scan after the previous page; `after` itself is skipped by the reader. */
export const narrowed = ({ after, scan }: { readonly after: string | null; readonly scan: Scan }): Scan => {
  if (after === null) return scan
  if (scan.reverse) return scan.to === null || compareKeys(after, scan.to) < 0 ? { ...scan, to: after } : scan
  return scan.from === null || compareKeys(after, scan.from) > 0 ? { ...scan, from: after } : scan
}

/** The part of a scan that begins with one of its keys. */
export const resumeAt = (scan: Scan, key: string): Scan =>
  scan.reverse ? { ...scan, to: `${key}\0` } : { ...scan, from: key }

/** The part of a scan that follows one of its keys. */
export const resumeAfter = (scan: Scan, key: string): Scan =>
  scan.reverse ? { ...scan, to: key } : { ...scan, from: `${key}\0` }

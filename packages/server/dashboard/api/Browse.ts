/** Pages of folders and of search results. The work for a page is limited, whatever the size of the store. */
import { fromBase64 } from "../model/Value.ts"
import type { Entry } from "../model/Wire.ts"
import { list } from "./Entries.ts"

const pageRows = 100
const maxKeyBytes = 1024
/** A step of a search ends after this many requests, each for 5,000 keys or 4 MiB. */
const searchRequests = 20

export interface Row {
  /** The whole key, or the prefix of a folder. */
  readonly path: string
  /** Without its value. Null for a folder. */
  readonly entry: Entry | null
}

export interface KeyPage {
  readonly rows: ReadonlyArray<Row>
  /** The `after` of the next page, or null if this is the last. */
  readonly next: string | null
  /** The number of keys that a search has looked at. */
  readonly searched?: number
}

/** Where to continue after `key`, in order to skip the rest of its folder. */
const skipping = (folder: string, key: string): string => {
  const end = `${folder}\u{10ffff}`
  return key.startsWith(end) || new TextEncoder().encode(end).length > maxKeyBytes ? key : end
}

/** The keys and folders directly below a prefix. A folder costs at most one request, however many keys it has. */
export const browse = async (prefix: string, after: string, signal: AbortSignal): Promise<KeyPage> => {
  const rows: Array<Row> = []
  for (let next = after;;) {
    const { entries, more } = await list({ prefix, after: next, limit: 2 * pageRows, keysOnly: true }, signal)
    for (const entry of entries) {
      const slash = entry.key.indexOf("/", prefix.length)
      const path = slash < 0 ? entry.key : entry.key.slice(0, slash + 1)
      if (rows.at(-1)?.path !== path) {
        if (rows.length === pageRows) return { rows, next }
        rows.push({ path, entry: slash < 0 ? entry : null })
      }
      next = slash < 0 ? path : skipping(path, entry.key)
    }
    if (!more) return { rows, next: null }
  }
}

export interface Search {
  readonly text: string
  readonly inValues: boolean
}

/** The keys below a prefix that contain a text, in upper or lower case. */
export const search = async (
  prefix: string,
  { inValues, text }: Search,
  after: string,
  signal: AbortSignal
): Promise<KeyPage> => {
  const decoder = new TextDecoder()
  const matches = (candidate: string) => candidate.toLowerCase().includes(text.toLowerCase())
  const rows: Array<Row> = []
  let next = after
  let searched = 0
  for (let request = 0; request < searchRequests; request++) {
    const { entries, more } = await list({ prefix, after: next, limit: 5000, keysOnly: !inValues }, signal)
    for (const entry of entries) {
      if (matches(entry.key) || (inValues && matches(decoder.decode(fromBase64(entry.value))))) {
        if (rows.length === pageRows) return { rows, next, searched }
        rows.push({ path: entry.key, entry: { ...entry, value: "" } })
      }
      next = entry.key
      searched++
    }
    if (!more) return { rows, next: null, searched }
  }
  return { rows, next, searched }
}

/**
 * The keys of indexes. All of one collection begin with `.distkv/index/<length>:<prefix>/`, where the length counts
 * UTF-16 code units. So the key alone tells whose it is. Below that are:
 *
 * - `<id>/<values><record>`: an entry, with an empty value. `IndexKeys.ts` has the values, and the record's key is
 *   relative to the prefix. The id is new for each declaration, so no older key counts as an entry.
 * - `unique/<fields>` or `plain/<fields>`: the copy of a definition for readers, with its id and state as JSON. If the
 *   definition has them, `/defaults/<values>` and `/nulls/first` follow. The fields and the values are JSON arrays.
 */
import { type KeyInterval, keysWith } from "../KeyInterval.ts"

export const indexRoot = ".distkv/index/"

export const indexInterval: KeyInterval = keysWith(indexRoot)

const toStem = (prefix: string): string => `${indexRoot}${prefix.length}:${prefix}/`

/** The prefix of all entries of an index. */
export const toEntryBase = (prefix: string, id: number): string => `${toStem(prefix)}${id}/`

interface Identity {
  readonly prefix: string
  readonly on: ReadonlyArray<string>
  readonly unique: boolean
  readonly defaults?: ReadonlyArray<unknown>
  readonly nulls?: string
}

export const toCopyKey = ({ defaults, nulls, on, prefix, unique }: Identity): string =>
  `${toStem(prefix)}${unique ? "unique" : "plain"}/${JSON.stringify(on)}` +
  (defaults === undefined ? "" : `/defaults/${JSON.stringify(defaults)}`) +
  (nulls === undefined ? "" : `/nulls/${nulls}`)

export const toCopyText = (id: number, state: string): string => `{"id":${id},"state":"${state}"}`

/** The id in the copy of a ready index; null for any other text. */
export const findReadyId = (copy: string): number | null => {
  const id = Number(/\d+/.exec(copy))
  return copy === toCopyText(id, "ready") ? id : null
}

/** The collection whose indexes have this key or bound, and the prefix of all their keys. Null for any other text. */
export const findIndexed = (key: string): { readonly prefix: string; readonly stem: string } | null => {
  const length = key.startsWith(indexRoot) ? /^\d{1,4}(?=:)/.exec(key.slice(indexRoot.length))?.[0] : undefined
  if (length === undefined) return null
  const start = indexRoot.length + length.length + 1
  const prefix = key.slice(start, start + Number(length))
  const stem = toStem(prefix)
  return key.startsWith(stem) ? { prefix, stem } : null
}

/** Walks keys as a tree, whose folders end with `/`. Each queue is such a folder. */
import type { DistKv, ListOptions } from "@distkv/core/internal/contract"
import { Effect, Option, Stream } from "effect"

interface Reader {
  readonly kv: DistKv["Service"]
  /** Is shown the result of each read, and returns it. */
  readonly note: <A extends { readonly revision: number }>(result: A) => A
}

/** The folders directly below a prefix, with their first keys. It takes one read for each, whatever they hold. */
export const listFolders = (
  { kv, note }: Reader,
  prefix: string,
  limit: number,
  start = prefix
) =>
  Stream.paginate(
    { from: start },
    Effect.fnUntraced(function*(position: ListOptions) {
      const range = { from: prefix, to: `${prefix}\u{10ffff}`, ...position }
      const { entries, revision } = note(yield* kv.list({ ...range, limit, keysOnly: true }))
      const first = entries[0]?.key
      if (first === undefined) return [[], Option.none<ListOptions>()] as const
      // Only the first read needs a quorum.
      const recent = { consistency: "stale", minRevision: revision } as const
      const end = first.indexOf("/", prefix.length)
      if (end < 0) return [[], Option.some<ListOptions>({ ...recent, after: first })] as const
      const folder = first.slice(0, end + 1)
      const found = { folder, entries: entries.filter(({ key }) => key.startsWith(folder)) }
      return [[found], Option.some<ListOptions>({ ...recent, from: skipFolder(folder) })] as const
    })
  )

/** The first key after all keys of a folder. */
export const skipFolder = (folder: string): string => `${folder.slice(0, -1)}0`

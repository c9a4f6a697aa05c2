/**
 * The tickets that the transactions of one store know of. They are those of `modify` (`recipes/Tickets.ts`), so
 * both wait for each other. A ticket for a key that ends in `*` stands for all keys with that prefix, which only
 * transactions respect.
 */
import { Effect } from "effect"
import type { ReadOptions } from "../DistKv.ts"
import type { ReadError } from "../DistKvError.ts"
import type { Entry } from "../domain/Entry.ts"
import { checkEveryMs, idDigits, linePrefix, ticketsPrefix } from "../recipes/Tickets.ts"
import { askForPage } from "../requests/lists/WholeList.ts"
import type { Store } from "./RevisionReader.ts"

const wideEnd = "*#turn-"

/** So many characters always fit into a ticket's key. */
const maxStemLength = 300
/** The bounds for a token with prefixes: the lists of one check, and the refusals that are remembered. */
const maxScopes = 4
const maxRefused = 1000

/** Shortens a prefix for a ticket, without splitting a character. */
export const toStem = (prefix: string): string => prefix.slice(0, maxStemLength).replace(/[\ud800-\udbff]$/, "")

export const isTicketFor = (ticket: string, key: string): boolean => {
  const line = ticket.slice(0, -idDigits)
  return line.endsWith(wideEnd)
    ? key.startsWith(line.slice(ticketsPrefix.length, -wideEnd.length))
    : key.startsWith(line.slice(ticketsPrefix.length, line.lastIndexOf("#"))) && line === linePrefix(key)
}

export class KnownTickets {
  /** The result of the last read, first to last. */
  latest: ReadonlyArray<Entry> = []
  /** The prefixes whose tickets the caller's token may not list. */
  private readonly refused = new Set<string>()
  private lastKeys: ReadonlyArray<string> = [""]
  private nextCheckAt = -Infinity

  /** Renews `latest` in the background if that is due. Without keys, it assumes those of the previous transaction. */
  check(kv: Store, now: number, keys: ReadonlyArray<string> = this.lastKeys): Effect.Effect<unknown> {
    this.lastKeys = keys
    if (now < this.nextCheckAt) return Effect.void
    this.nextCheckAt = Infinity
    return this.read(kv, keys, { consistency: "stale" }).pipe(
      Effect.ignore,
      Effect.ensuring(Effect.sync(() => void (this.nextCheckAt = now + checkEveryMs))),
      Effect.withTracerEnabled(false),
      Effect.forkDetach({ startImmediately: true })
    )
  }

  /** Reads at least the tickets for these keys, first to last. */
  read(kv: Store, keys: ReadonlyArray<string>, options: ReadOptions): Effect.Effect<ReadonlyArray<Entry>, ReadError> {
    if (this.refused.size > maxRefused) this.refused.clear()
    const scopes = [...new Set(keys.flatMap((key) => this.findScope(key) ?? []))].slice(0, maxScopes)
    const lists = Effect.forEach(scopes, (scope) => this.list(kv, scope, options))
    return Effect.flatMap(lists, (found) => {
      if (found.includes(null)) return this.read(kv, keys, options)
      this.latest = found.flatMap((entries) => entries ?? []).sort((a, b) => a.createRevision - b.createRevision)
      return Effect.succeed(this.latest)
    })
  }

  /** Null if the caller may not list them. */
  private list(kv: Store, scope: string, options: ReadOptions): Effect.Effect<ReadonlyArray<Entry> | null, ReadError> {
    return Effect.matchEffect(kv.list(askForPage({ prefix: ticketsPrefix + scope, ...options })), {
      onSuccess: ({ entries }) => Effect.succeed(entries),
      onFailure: (error) => {
        if (error._tag !== "InvalidRequest" || error.denied !== "Forbidden") return Effect.fail(error)
        this.refused.add(scope)
        return Effect.succeed(null)
      }
    })
  }

  /** A token does not tell its prefixes. So this tries all keys, then the key's first folders, and last the key. */
  private findScope(key: string): string | undefined {
    if (!this.refused.has("")) return ""
    const stem = toStem(key)
    const folders = Array.from(stem.matchAll(/[/:]/g), ({ index }) => stem.slice(0, index + 1))
    return [...folders.slice(0, 4), stem].find((scope) => !this.refused.has(scope))
  }
}

/**
 * The tickets of processes that wait to modify a key. A ticket is the entry `.distkv/turns/<key>#turn-<id>`, and its
 * value is the duration of the process's writes in milliseconds. Tickets are served in the order of their
 * `createRevision`.
 */
import { Effect, Random } from "effect"
import type { DistKv, ReadOptions } from "../DistKv.ts"
import type { ReadError } from "../DistKvError.ts"
import type { Entry } from "../domain/Entry.ts"
import { maxCallMs } from "../domain/PeerMessage.ts"
import { askForPage } from "../requests/lists/WholeList.ts"
import { countUtf8Bytes } from "../requests/Values.ts"

/** Rights on a prefix include the same prefix below this one. */
export const ticketsPrefix = ".distkv/turns/"

/** The number of hex digits in a ticket's id. */
export const idDigits = 12

/** Longer keys leave no room for the rest of a ticket's key. Those that begin alike share a line. */
const maxKeyBytes = 960

export const linePrefix = (key: string): string =>
  `${ticketsPrefix}${countUtf8Bytes(key) <= maxKeyBytes ? key : key.slice(0, maxKeyBytes / 3).toWellFormed()}#turn-`

export interface Ticket {
  readonly key: string
  readonly writeMs: number
}

/** The tickets for one key, first to last, at a revision of the store. */
export interface Line {
  readonly tickets: ReadonlyArray<Ticket>
  readonly revision: number
}

export const noLine: Line = { tickets: [], revision: 0 }

/** While nobody waits, a process reads the tickets at most this often, in milliseconds. */
export const checkEveryMs = 20

const decoder = new TextDecoder()

export const readTicketMs = (value: Uint8Array): number => Math.min(Number(decoder.decode(value)) || 0, maxCallMs)

/** How long a turn may last, for the duration in its ticket. A client needs up to three reads that take as long. */
export const limitTurn = (statedMs: number): number => 5 * statedMs + 100

export const drawTicketKey = (line: string): Effect.Effect<string> =>
  Effect.map(Random.next, (chance) => line + Math.floor(chance * 16 ** idDigits).toString(16).padStart(idDigits, "0"))

const toLine = (prefix: string, entries: ReadonlyArray<Entry>, revision: number): Line => ({
  revision,
  tickets: entries
    .filter(({ key }) => key.length === prefix.length + idDigits && key.startsWith(prefix))
    .sort((a, b) => a.createRevision - b.createRevision)
    .map(({ key, value }) => ({ key, writeMs: readTicketMs(value) }))
})

/** Reads tickets for all keys of a service. Usually there are none at all, and one read tells that to every key. */
export class Tickets {
  private readonly list: DistKv["Service"]["list"]
  /** `key` if the caller may read only the tickets of its own keys, `none` if not even those. */
  private reach: "all" | "key" | "none" = "all"
  private wasEmpty = true
  private nextCheckAt = -Infinity
  /** The duration of the service's last write, for keys that have had none yet. */
  writeMs: number | null = null

  constructor(list: DistKv["Service"]["list"]) {
    this.list = list
  }

  /** False if a recent read makes another one needless. */
  isCheckDue(now: number): boolean {
    return now >= this.nextCheckAt || (this.reach !== "none" && !this.wasEmpty)
  }

  /** Reads the line of a key that is not known to have one. */
  check(prefix: string, now: number, timeout: number): Effect.Effect<Line, ReadError> {
    this.nextCheckAt = now + checkEveryMs
    const own = Effect.tapError(this.read(prefix, { consistency: "stale", timeout }), ({ _tag }) =>
      Effect.sync(() => {
        if (_tag !== "InvalidRequest") return
        // The caller may not read these tickets, so asking again soon is of no use.
        this.reach = "none"
        this.nextCheckAt = now + maxCallMs
      }))
    if (this.reach !== "all") {
      this.reach = "key"
      this.wasEmpty = false
      return own
    }
    return Effect.matchEffect(this.list({ prefix: ticketsPrefix, consistency: "stale", limit: 32, timeout }), {
      onSuccess: ({ entries, more, revision }) => {
        this.wasEmpty = entries.length === 0
        return more ? own : Effect.succeed(toLine(prefix, entries, revision))
      },
      onFailure: (error) => {
        if (error._tag !== "InvalidRequest") return Effect.fail(error)
        this.reach = "key"
        return this.check(prefix, now, timeout)
      }
    })
  }

  read(prefix: string, options: ReadOptions): Effect.Effect<Line, ReadError> {
    return Effect.map(
      Effect.suspend(() => this.list(askForPage({ prefix, ...options }))),
      ({ entries, revision }) => toLine(prefix, entries, revision)
    )
  }
}

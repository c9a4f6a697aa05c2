/**
 * The numbered records in a bucket, below `chain/`. Each number is created once, so of two writers that continue
 * from the same record, one wins.
 *
 * Invariant: `append` succeeds only for a record that follows the one that was last. A paused writer, or a late
 * request, can create a number again after it was pruned. The last record is never pruned, so such a writer finds a
 * higher number. Readers begin at the floor that the last record names, and never see what it wrote.
 *
 * Invariant (I150): a node gets no tail of a chain that has another name than its own, so it neither restores nor
 * continues nor ends that chain.
 */
import type { LogEntry } from "@distkv/core"
import { type Bucket, type BucketFailed, getU32 } from "@distkv/core/internal/backup"
import { Effect } from "effect"
import { probeBucket } from "./Probe.ts"
import { type ChainRecord, ChainUnusable, decodeRecord, encodeRecord, type Head, type Link } from "./Record.ts"

export type ChainError = BucketFailed | ChainUnusable

export const recordsPrefix = "chain/"

/** Numbers of this length have the order of their text. */
export const padded = (number: number): string => String(number).padStart(16, "0")

/** A folder has a thousand records, because each append lists, and a file system can only list whole folders. */
export const recordKey = (number: number): string => recordsPrefix + padded(number).replace(/\d{3}$/, "/$&")

export const numberOf = (key: string): number | null =>
  /^chain\/\d{13}\/\d{3}$/.test(key) ? Number(key.replaceAll(/\D/g, "")) : null

export class Chain {
  readonly bucket: Bucket
  /** The node's option `cluster`, or null. It is undefined for commands, which work on a chain of any name. */
  readonly name: string | null | undefined
  /** The number of answered lists. It tells a long search from a bucket that is away. */
  listCount = 0
  /** A record that one list had and the next one lacked, as in an emptied bucket. `Appender` resets it to 0. */
  lostRecord = 0
  /** The highest number in the last list. The next search begins with it, even after one that has failed. */
  private listed = 0
  /** The last record that was seen. */
  private known: Link | null = null
  private isKnownStale = false
  private isProbed = false

  constructor(bucket: Bucket, name?: string | null) {
    this.name = name
    this.bucket = bucket
  }

  unusable(key: string, flaw: string): ChainUnusable {
    return new ChainUnusable({ message: `${this.bucket.url}/${key} ${flaw}` })
  }

  read(number: number): Effect.Effect<ChainRecord, ChainError> {
    const key = recordKey(number)
    return Effect.flatMap(this.bucket.read(key), (bytes) => {
      const record = bytes === null ? "is missing" : decodeRecord(bytes)
      if (typeof record === "string") return Effect.fail(this.unusable(key, record))
      return record.link.number === number
        ? Effect.succeed(record)
        : Effect.fail(this.unusable(key, `is damaged: it holds record ${record.link.number}`))
    })
  }

  /** The highest number, or `known` if none is higher. It leaps, since a week has hundreds of pages. */
  readonly findLast = Effect.fnUntraced({ self: this }, function*(
    this: Chain,
    known: number = 0
  ): Effect.fn.Return<number, ChainError> {
    let [last, leap] = [known, 0]
    while (true) {
      const { listed } = this
      const { keys, more } = yield* this.bucket.list(recordsPrefix, recordKey(last + leap))
      this.listCount++
      if (last + leap === listed - 1 && keys[0] !== recordKey(listed)) this.lostRecord = listed
      const key = keys.at(-1)
      if (key === undefined) {
        if (leap === 0) return last
        leap = Math.floor(leap / 2)
        continue
      }
      const number = numberOf(key)
      if (number === null) return yield* this.unusable(key, "is no record: give the backup a prefix of its own")
      this.listed = last = number
      if (!more) return last
      leap = Math.max(2 * leap, keys.length)
    }
  })

  /** The highest number; 0 if there is none. It begins with the last listed record, to notice that record's loss. */
  private readonly listAgain: Effect.Effect<number, ChainError> = Effect.gen({ self: this }, function*() {
    const before = Math.max(0, this.listed - 1)
    const number = yield* this.findLast(before)
    return this.listed = number === before && before > 0 ? yield* this.findLast() : number
  })

  /** The last record; null if there is none. */
  readonly readTail: Effect.Effect<Link | null, ChainError> = Effect.gen({ self: this }, function*() {
    const { known } = this
    const number = yield* this.listAgain
    const isKnown = number === known?.number && !this.isKnownStale
    const tail = this.known = isKnown ? known : number === 0 ? null : (yield* this.read(number)).link
    this.isKnownStale = false
    if (tail?.name === undefined || this.name === undefined || tail.name === this.name) return tail
    const own = this.name === null ? "has no name" : `is named ${JSON.stringify(this.name)}`
    const message = `${this.bucket.url} holds the backup of the cluster named ${JSON.stringify(tail.name)}, but this ` +
      `one ${own}: give it a prefix of its own, or correct its option cluster`
    return yield* new ChainUnusable({ message, isOfOtherName: true })
  })

  /** Lets `readTail` read the last record again. If that has vanished, another writer may have used its number. */
  refresh(): void {
    this.isKnownStale = true
  }

  /**
   * Returns the new last record, or null if another one is last. After null or a failure, the record may be in the
   * chain all the same, so the caller reads the tail back. `isRecent` may spare the list: see `Recency.ts`.
   */
  readonly append = Effect.fnUntraced({ self: this }, function*(
    this: Chain,
    given: Head,
    entries: ReadonlyArray<LogEntry> = [],
    isRecent: () => boolean = () => false
  ): Effect.fn.Return<Link | null, ChainError> {
    yield* this.probe
    const head = this.name == null ? given : { ...given, name: this.name }
    const bytes = encodeRecord(head, entries)
    if (!(yield* this.bucket.create(recordKey(head.number), bytes))) return null
    this.listed ||= head.number
    if (!isRecent() && (yield* this.listAgain) !== head.number) return null
    const checksum = getU32(bytes, 0)
    // A record that begins or ends a cluster is read back, since a server's race can pass the probe by chance.
    if (head.term === 0 || head.standing !== "open") {
      const stored = yield* this.bucket.read(recordKey(head.number))
      if (stored?.length !== bytes.length || getU32(stored, 0) !== checksum) return null
    }
    return this.known = { ...head, checksum }
  })

  /** Checks the server until it has passed once. */
  readonly probe: Effect.Effect<void, BucketFailed> = Effect.gen({ self: this }, function*() {
    if (this.isProbed) return
    yield* probeBucket(this.bucket)
    this.isProbed = true
  })

  /**
   * The last sound record from `first` to `last` for which `holds` is true; null if there is none. It must be true up
   * to some record, and false from there on.
   */
  readonly search = Effect.fnUntraced({ self: this }, function*(
    this: Chain,
    first: number,
    last: number,
    holds: (link: Link) => boolean
  ): Effect.fn.Return<Link | null, BucketFailed> {
    let [low, high] = [first, last]
    let found: Link | null = null
    while (low <= high) {
      const middle = Math.floor((low + high) / 2)
      const link = yield* this.findSound(middle, high)
      if (link !== null && holds(link)) [found, low] = [link, link.number + 1]
      else high = middle - 1
    }
    return found
  })

  /** The first sound record from `first` towards `last`, which may be lower. It gives up after a long stretch. */
  readonly findSound = Effect.fnUntraced({ self: this }, function*(
    this: Chain,
    first: number,
    last: number
  ): Effect.fn.Return<Link | null, BucketFailed> {
    const step = last < first ? -1 : 1
    for (let passed = 0; passed <= Math.min(100, Math.abs(last - first)); passed++) {
      const record = yield* Effect.catchTag(
        this.read(first + step * passed),
        "ChainUnusable",
        () => Effect.succeed(null)
      )
      if (record !== null) return record.link
    }
    return null
  })
}

/**
 * Chooses the jobs for a claim: those that are due and not running, by priority and then by time. Call `run` once, and
 * then read the fields. It changes nothing.
 *
 * Invariant: the result depends only on the entries of the view, and no content of those makes it throw. Its bounds
 * count entries and their bytes, which are the same on all nodes.
 */
import { utf8Length } from "../../../domain/Bytes.ts"
import type { JobClaim } from "../../../domain/calls/JobClaim.ts"
import { compareKeys, type Key, maxKeyBytes } from "../../../domain/Entry.ts"
import {
  defaultPriority,
  findPlace,
  findPriorityRange,
  idIn,
  makeQueueKeys,
  priorities,
  type Progress,
  type QueueKeys,
  readProgress
} from "../../../formats/JobRecord.ts"
import { countLoss, isSuspect } from "../../../formats/JobState.ts"
import type { Scan } from "../../../ports/StateStore.ts"
import type { TxnView } from "../TxnView.ts"

/** One search reads at most so many `ready` keys, and about so many bytes of their values. */
const most = { keys: 2048, bytes: 4 * 1024 * 1024 }
/** Below this many running jobs, the next search begins at the first key again. */
const keysForCursor = 32
/** What a `ready` key has beside the queue's base and the job's id. */
const readyKeyBytes = "/ready/".length + 2 * 17

const scanKeys = (from: string, to: string): Scan => ({ from, to, prefix: null, reverse: false, keysOnly: true })

/** What follows a key: the next one, the next priority, or the end of the search. */
type Next = "key" | "priority" | "end"

export class JobSearch {
  readonly keys: QueueKeys
  readonly found: Array<{ readonly key: Key; readonly progress: Progress }> = []
  /** These are the fields of `ClaimResponse`. */
  more = false
  nextDueAt: number | null = null
  hasSuspect = false
  after: ReadonlyArray<Key>
  private readonly view: TxnView
  private readonly claim: JobClaim
  private readonly left = { ...most }
  /** Two `ready` keys may have the same id, and a revision changes each key once. */
  private readonly ids = new Set<string>()
  private wanted: number

  constructor(view: TxnView, claim: JobClaim, wanted: number) {
    this.view = view
    this.claim = claim
    this.keys = makeQueueKeys(claim.queue)
    this.after = claim.after
    this.wanted = wanted
  }

  *run(): Generator<void, void> {
    const { claim: { maxRunning, queue }, keys, view } = this
    if (utf8Length(queue) + readyKeyBytes > maxKeyBytes || (yield* this.exists(keys.paused))) return
    if (maxRunning > 0) {
      const room = maxRunning - (yield* view.count(scanKeys(keys.claim, `${queue}/claim0`), null, maxRunning))
      if (room <= 0) return
      this.wanted = Math.min(this.wanted, room)
    }
    // Most queues use no priorities, which one scan shows.
    const others = yield* this.listKeys(findPriorityRange(keys, defaultPriority).to, `${keys.ready}6`, 1)
    for (const priority of others.length === 0 ? [defaultPriority] : priorities) {
      if ((yield* this.searchPriority(priority)) === "end") return
    }
  }

  private *searchPriority(priority: number): Generator<void, Next> {
    const { from, to } = findPriorityRange(this.keys, priority)
    const isOwn = (key: Key): boolean => compareKeys(key, from) >= 0 && compareKeys(key, to) < 0
    const foundBefore = this.found.length
    const cursor = this.after.find(isOwn)
    let last = cursor
    let passed = 0
    for (let limit = this.wanted + 4; true; limit = Math.min(256, 4 * limit)) {
      const page = yield* this.listKeys(last === undefined ? from : `${last}\0`, to, limit)
      for (const key of page) {
        const next = yield* this.consider(key)
        if (next !== "key") return next
        last = key
        const isWorthwhile = ++passed >= keysForCursor || cursor !== undefined || this.left.bytes <= 0
        if (isWorthwhile && this.found.length === foundBefore) {
          this.after = [...this.after.filter((one) => !isOwn(one)), key].slice(-priorities.length)
        }
      }
      if (page.length < limit) return "priority"
    }
  }

  private *consider(key: Key): Generator<void, Next> {
    const { claim: { now, suspects }, keys, left, view } = this
    if (left.keys-- <= 0 || left.bytes <= 0) return this.endEarly()
    const id = idIn(key)
    if (this.ids.has(id) || (yield* this.exists(keys.claim + id))) return "key"
    const place = findPlace(keys, key)
    if (place === null) return "key"
    if (place.visibleAt > now) {
      this.nextDueAt = Math.min(this.nextDueAt ?? Infinity, place.visibleAt)
      return "priority"
    }
    // A job that this txn has returned or retried is left to the next one. One that it has added can be claimed.
    if (view.changes.has(keys.claim + id as Key) || view.changes.get(key)?.before != null) return this.endEarly()
    const { value } = (yield* view.get(key))!
    left.bytes -= value.length
    const progress = countLoss(readProgress(value))
    if (isSuspect(progress)) {
      this.hasSuspect = true
      if (suspects !== "take") return suspects === "skip" ? "key" : "end"
    } else if (suspects === "take") return "priority"
    if (this.found.length >= this.wanted) return this.endEarly()
    this.found.push({ key, progress })
    this.ids.add(id)
    return "key"
  }

  private endEarly(): Next {
    this.more = true
    return "end"
  }

  private *exists(key: string): Generator<void, boolean> {
    const change = this.view.changes.get(key as Key)
    return (change === undefined ? yield* this.view.metadata(key as Key) : change.entry) !== null
  }

  private *listKeys(from: string, to: string, limit: number): Generator<void, ReadonlyArray<Key>> {
    const keys: Array<Key> = []
    yield* this.view.entries(scanKeys(from, to), ({ key }) => keys.push(key) < limit)
    return keys
  }
}

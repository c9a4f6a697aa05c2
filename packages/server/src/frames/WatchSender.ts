/**
 * Sends the changes of a watch that has begun, in frames or over HTTP. It uses callbacks, because a waiting fiber takes
 * several times the memory of the watch itself. A protocol extends it, so that a watch stays one object.
 */
import type { ServiceError, WatchMessage } from "@distkv/core"
import type { WatchFeed } from "@distkv/core/internal"
import type { Account } from "../access/admission/Account.ts"

export abstract class WatchSender {
  readonly #account: Account
  /** Null before the beginning and after the end. */
  #feed: WatchFeed | null = null
  /** The timer for progress. It does nothing unless the watch waits for changes. */
  #timer: NodeJS.Timeout | null = null
  #timerMs = 0
  #isWaiting = false

  constructor(account: Account) {
    this.#account = account
  }

  /** Sends the messages, and calls `awaitChanges` once the client has room for more. */
  protected abstract send(messages: ReadonlyArray<WatchMessage>): void
  protected abstract fail(error: ServiceError): void
  protected abstract die(defect: unknown): void

  protected get isOpen(): boolean {
    return this.#feed !== null
  }

  /** The revision up to which everything is sent, if the watch waits for changes and the node can tell. */
  findReached(): number | undefined {
    return this.#isWaiting ? this.#feed?.progress()?.revision : undefined
  }

  close(): void {
    const feed = this.#feed
    this.#feed = null
    this.#isWaiting = false
    if (this.#timer !== null) clearTimeout(this.#timer)
    if (feed !== null && feed.progressMs !== null) this.#account.progressWatches--
    feed?.close()
  }

  protected open(feed: WatchFeed): void {
    this.#feed = feed
    if (feed.progressMs !== null) this.#account.progressWatches++
  }

  protected awaitChanges(): void {
    const feed = this.#feed
    if (feed === null) return
    this.#isWaiting = true
    if (feed.progressMs !== null) this.#startTimer(this.#account.paceProgress(feed.progressMs))
    feed.ask(this.#onNews)
  }

  readonly #onNews = (): void => {
    this.#isWaiting = false
    try {
      const taken = this.#feed!.take()
      if ("_tag" in taken) this.fail(taken)
      else this.send(taken)
    } catch (defect) {
      // The node is in the middle of a turn, which must go on.
      this.die(defect)
    }
  }

  #startTimer(ms: number): void {
    if (this.#timer !== null && ms === this.#timerMs) return void this.#timer.refresh()
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timerMs = ms
    this.#timer = setTimeout(() => this.#onQuiet(), ms).unref()
  }

  #onQuiet(): void {
    if (!this.#isWaiting) return
    const progress = this.#feed!.progress()
    if (progress === null) return void this.#timer!.refresh()
    this.#isWaiting = false
    this.#feed!.withdraw()
    this.send([progress])
  }
}

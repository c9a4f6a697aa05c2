/**
 * The watches that deliver to one consumer. They take turns: otherwise each of thousands would read a large value that
 * the consumer may never take.
 */
import type { Watcher } from "./Watcher.ts"

/** No watch reads while this many bytes are in flight. */
const maxBytes = 1024 * 1024

export class SharedStream {
  /** Watches that were asked while the stream was full, in that order. */
  readonly waiting: Set<Watcher> = new Set()
  /** The last turn in which one of its watches was served. */
  servedIn = 0
  private readonly held = new Map<Watcher, number>()
  private bytes = 0

  get isFull(): boolean {
    return this.bytes >= maxBytes
  }

  /** Records how many bytes of a watch are in flight. */
  hold(watcher: Watcher, bytes: number): void {
    this.bytes += bytes - (this.held.get(watcher) ?? 0)
    if (bytes === 0) this.held.delete(watcher)
    else this.held.set(watcher, bytes)
  }

  /** Takes the watch that has waited longest, if there is room for it. */
  next(): Watcher | undefined {
    if (this.isFull) return undefined
    const [first] = this.waiting
    if (first !== undefined) this.waiting.delete(first)
    return first
  }
}

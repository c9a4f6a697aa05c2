/**
 * The threads that make our file calls. Node makes asynchronous ones in libuv's pool, which has one queue for the whole
 * process: behind a service's password hashes, a write would wait for minutes, and could not be taken back.
 *
 * A thread takes about 10 MiB, so there is only one until calls get in each other's way. A call that hangs delays the
 * others only until another thread has started.
 *
 * Inside a worker, Node ignores `trackUnmanagedFds: false`. A thread that ends then closes each number that it has
 * opened and not closed itself, whoever has that number by now. So there, a file is closed by the thread that opened
 * it, and that thread stays until then.
 */
import { setTimeout } from "node:timers"
import { isMainThread } from "node:worker_threads"
import { findContainerMemory } from "../ProcessLimits.ts"
import { FileThread, type Request } from "./FileThread.ts"
import { runInSharedPool } from "./runInSharedPool.ts"

export interface Job {
  readonly request: Request
  readonly resolve: (value: unknown) => void
  readonly reject: (cause: Error) => void
}

/** Another thread starts if the queue has not moved for this long. */
const stallMs = 50
const maxThreads = 64
/** Up to `maxBusyThreads`, another one also starts if a queue forms this often within `crowdedMs`. */
const crowdedQueues = 32
const crowdedMs = 10_000
const maxBusyThreads = 4
/**
 * In a smaller container, a slow disk must not fill the memory with threads. So a third one starts only after this
 * longer stall, which doubles for each further one.
 */
const sparing = { belowBytes: 1536 * 1024 * 1024, threads: 2, stallMs: 400, longestStallMs: 3200 }
/** The pause after a thread could not start, as when the process has no descriptors left. */
const retryMs = 5000
/** The threads outlast their last holder for this long, since a node is often opened again at once. */
const lingerMs = 1000

const isCall = (request: Request, name: string): request is Extract<Request, { name: string }> =>
  "name" in request && request.name === name

export const submitToSharedPool = ({ reject, request, resolve }: Job): void =>
  void runInSharedPool(request).then(resolve, reject)

export class FileThreads {
  /** Calls take the first idle one, so that the last one is unused if it is not needed. */
  #threads: Array<FileThread> = []
  readonly #used = new WeakSet<FileThread>()
  readonly #queue: Array<Job> = []
  /** Inside a worker: the thread that has opened each descriptor, unless libuv's pool has. */
  readonly #openers = new Map<unknown, FileThread>()
  /** The closes that wait for their opener. */
  readonly #closes = new Map<Job, FileThread>()
  readonly #start: () => Promise<FileThread>
  readonly #unusedMs: number
  #isSparing: boolean
  #isStarting = false
  #isWatching = false
  #holders = 0
  #retryAt = 0
  #queues = { count: 0, since: 0 }

  /** All threads but one end once they have been unused for `unusedMs`. */
  constructor(
    start: () => Promise<FileThread> = () => FileThread.start(),
    unusedMs = 30_000,
    memoryLimit = findContainerMemory().limitBytes
  ) {
    this.#isSparing = (memoryLimit || Infinity) < sparing.belowBytes
    this.#start = start
    this.#unusedMs = unusedMs
  }

  /** Takes note of a limit that the container does not show. */
  limitMemory(bytes: number): void {
    this.#isSparing ||= bytes < sparing.belowBytes
  }

  /** Calls that overlap may run in any order. */
  run(request: Request): Promise<unknown> {
    return new Promise((resolve, reject) => this.submit({ request, resolve, reject }))
  }

  /** The same without a promise. */
  submit(job: Job): void {
    const { request } = job
    if (!isMainThread && isCall(request, "close")) return this.#closeOnOpener(job, request.args[0])
    this.#queue.push(job)
    this.#dispatch()
    if (this.#queue.length === 1) this.#countQueue()
  }

  /**
   * All threads end soon after the last holder has called the result. Jest and hot reloads load this module again and
   * again, and each copy would otherwise keep a thread.
   */
  hold(): () => void {
    this.#holders++
    return () => {
      if (--this.#holders === 0) this.#endIfUnheld()
    }
  }

  #closeOnOpener(job: Job, descriptor: unknown): void {
    const opener = this.#openers.get(descriptor)
    if (opener === undefined) return submitToSharedPool(job)
    this.#openers.delete(descriptor)
    this.#closes.set(job, opener)
    this.#dispatch()
    if (!this.#closes.has(job)) return
    // The opener may hang in another call. Its late answer is not needed, since content that matters has been synced.
    setTimeout(() => this.#closes.has(job) && job.resolve(undefined), stallMs)
  }

  #mayEnd(thread: FileThread): boolean {
    return thread.isIdle && ![...this.#openers.values()].includes(thread)
  }

  #endIfUnheld(): void {
    setTimeout(() => {
      if (this.#holders > 0) return
      for (const thread of this.#threads) if (this.#mayEnd(thread) && !thread.hasEnded) thread.end()
      if (this.#countThreads() > 0 || this.#isStarting) this.#endIfUnheld()
    }, lingerMs).unref()
  }

  #dispatchCloses(): void {
    for (const [job, opener] of this.#closes) {
      if (!opener.isIdle) continue
      this.#closes.delete(job)
      // A thread that has crashed has taken its files along.
      if (opener.hasEnded) job.resolve(undefined)
      else this.#assign(opener, job)
    }
  }

  #dispatch(): void {
    if (this.#closes.size > 0) this.#dispatchCloses()
    for (let i = 0; i < this.#threads.length && this.#queue.length > 0; i++) {
      const thread = this.#threads[i]!
      if (thread.isIdle && !thread.hasEnded) this.#assign(thread, this.#queue.shift()!)
    }
    if (this.#queue.length === 0) return
    if (this.#countThreads() === 0) this.#grow()
    else this.#watchQueue()
  }

  #assign(thread: FileThread, { reject, request, resolve }: Job): void {
    this.#used.add(thread)
    try {
      thread.run(request, (answer) => {
        if (typeof answer === "number") resolve(answer)
        else if ("value" in answer) {
          if (!isMainThread && isCall(request, "open")) this.#openers.set(answer.value, thread)
          resolve(answer.value)
        } else reject(Object.assign(new Error(answer.failure.message), answer.failure))
        this.#dispatch()
      })
    } catch (cause) {
      reject(cause as Error)
      this.#dispatch()
    }
  }

  #countThreads(): number {
    this.#threads = this.#threads.filter((thread) => !thread.hasEnded)
    return this.#threads.length
  }

  #countQueue(): void {
    const now = performance.now()
    if (now - this.#queues.since > crowdedMs) this.#queues = { count: 0, since: now }
    const most = this.#isSparing ? sparing.threads : maxBusyThreads
    if (++this.#queues.count >= crowdedQueues && this.#countThreads() < most) this.#grow()
  }

  #watchQueue(): void {
    if (this.#isWatching) return
    this.#isWatching = true
    const [first] = this.#queue
    const further = this.#isSparing ? this.#countThreads() - sparing.threads : -1
    const waitMs = further < 0 ? stallMs : Math.min(sparing.stallMs * 2 ** further, sparing.longestStallMs)
    setTimeout(() => {
      this.#isWatching = false
      if (this.#queue[0] === first && this.#countThreads() < maxThreads) this.#grow()
      this.#dispatch()
    }, waitMs).unref()
  }

  #grow(): void {
    if (this.#isStarting) return
    if (performance.now() < this.#retryAt) {
      if (this.#countThreads() > 0) return
      for (const job of this.#queue.splice(0)) submitToSharedPool(job)
      return
    }
    this.#isStarting = true
    void this.#start().then((thread) => {
      if (this.#threads.push(thread) > 1) this.#endIfUnused(thread)
    }, () => {
      this.#retryAt = performance.now() + retryMs
    }).then(() => {
      this.#isStarting = false
      this.#queues.count = 0
      this.#dispatch()
    })
  }

  #endIfUnused(thread: FileThread): void {
    setTimeout(() => {
      if (this.#used.delete(thread) || !this.#mayEnd(thread)) this.#endIfUnused(thread)
      else thread.end()
    }, this.#unusedMs).unref()
  }
}

/**
 * Measures the memory in the thread of the commands, and starts that thread's garbage collections.
 *
 * V8 lets garbage grow to several times the live heap. A tight limit cannot prevent that, since `--max-old-space-size`
 * overrides that of a worker.
 */
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8"
import { MiB } from "../protocol/Limits.ts"
import { ampleRoom, type Capacity, judgeRoom, type Room } from "../state/Capacity.ts"
import { collectGarbage } from "./collectGarbage.ts"
import { type Container, makeUseReader } from "./Container.ts"
import { MeasuringPace } from "./MeasuringPace.ts"
import type { MemoryGauge } from "./Runner.ts"

/** The limit of the young generation. V8's default would take over 100 MiB. */
export const youngBytes: number = 24 * MiB

/** The garbage that may gather, as a share of the live memory. Less would cost more CPU time for collections. */
const garbageShare = 0.25
const leastGarbageBytes = 24 * MiB
/** In a container that is fuller than this, half as much may gather. */
const shortShare = 0.75
/**
 * V8's limit counts whole pages, of which strings of about 90 KB fill only two thirds. Further gaps can be used again.
 */
const mostPageFactor = 1.5
/** However fast the keys grow, the container is not read again before this time. */
const readingMs = 20

const isYoung = ({ space_name: name }: { space_name: string }): boolean => name.startsWith("new_")

export class ThreadMemory implements MemoryGauge {
  readonly #containerBytes: number
  readonly #isInherited: boolean
  readonly #log: (message: string) => void
  readonly #readUse: () => number
  readonly #now: () => number
  readonly #roomPace = new MeasuringPace()
  readonly #heapPace = new MeasuringPace()
  #room = ampleRoom
  #reading = { at: -Infinity, bytes: 0 }
  #keyBytes = 0
  /** How much the keys have grown and shrunk since the last `collectIfDue`. */
  #changedBytes = 0
  #isShort = false
  #isCollecting = false
  #collection: Promise<void> | undefined
  /** The figures after the last collection. `live` includes the buffers, and `pages` the gaps between objects. */
  #collected = this.#measure()

  constructor(container: Container, log: (message: string) => void, now = (): number => performance.now()) {
    this.#now = now
    this.#containerBytes = container.limitBytes
    this.#isInherited = container.isInherited === true
    this.#log = log
    this.#readUse = container.limitBytes === Infinity ? () => 0 : makeUseReader(container, log)
  }

  get capacity(): Capacity {
    return { containerBytes: this.#containerBytes, heapBytes: this.#collected.heapBytes }
  }

  /** A collection advances only while the thread's event loop runs. */
  get isCollecting(): boolean {
    return this.#isCollecting
  }

  findRoom(keyBytes: number): Room {
    const now = this.#now()
    const changedBytes = Math.abs(keyBytes - this.#keyBytes)
    this.#keyBytes = keyBytes
    this.#changedBytes += changedBytes
    if (!this.#roomPace.isDue(now, changedBytes)) return this.#room
    if (now - this.#reading.at >= readingMs) this.#reading = { at: now, bytes: this.#readUse() }
    const heapUsed = this.#collected.heapUsed + keyBytes - this.#collected.keyBytes
    this.#room = judgeRoom(
      { ...this.capacity, keyBytes, containerUsed: this.#reading.bytes, heapUsed },
      this.#isInherited
    )
    this.#isShort = this.#reading.bytes > shortShare * this.#containerBytes
    return this.#room
  }

  /**
   * Call it after each piece of work. Deleted keys count as garbage, so memory also falls after a `FLUSHALL`. Large
   * requests and replies make garbage faster than it is collected. If it returns a promise, further work must wait.
   * `passedBytes` is the size of that work's input and output, if it is known.
   */
  collectIfDue(passedBytes: number = Infinity): Promise<void> | undefined {
    const isDue = this.#heapPace.isDue(this.#now(), passedBytes + this.#changedBytes)
    this.#changedBytes = 0
    if (!isDue) return undefined
    if (this.#collection !== undefined && this.#containerBytes === Infinity) return undefined
    const { heapBytes, keyBytes, live, pages } = this.#collected
    const { external_memory: external, used_heap_size: used } = getHeapStatistics()
    const needed = live + this.#keyBytes - keyBytes
    const roomy = Math.max(garbageShare * needed, leastGarbageBytes)
    const usual = this.#isShort ? roomy / 2 : roomy
    const allowed = Math.min(usual, Math.max((heapBytes - pages) / 3, leastGarbageBytes / 2))
    // Growth is measured too, since keys can take more than they count.
    if (used + external - Math.min(live, needed) <= allowed) return undefined
    this.#collection ??= this.#collect()
    return this.#containerBytes < Infinity && used + external - live > 1.5 * usual ? this.#collection : undefined
  }

  /** After a failure, the promise stays in `#collection`, so that nothing is tried again. */
  #collect(): Promise<void> {
    this.#isCollecting = true
    return collectGarbage().finally(() => this.#isCollecting = false).then(() => {
      this.#collected = this.#measure()
      this.#collection = undefined
      this.#roomPace.expire()
    }, (error) => this.#log(`this runtime collects the garbage of Redis' keys at its own pace: ${String(error)}`))
  }

  #measure(): Record<"heapBytes" | "heapUsed" | "pages" | "live" | "keyBytes", number> {
    const { external_memory: external, heap_size_limit: limit, used_heap_size: used } = getHeapStatistics()
    const spaces = getHeapSpaceStatistics()
    // The limit includes three semi-spaces, which `--max-semi-space-size` can enlarge.
    const young = Math.max(1.5 * (spaces.find(isYoung)?.space_size ?? 0), youngBytes)
    const sumOld = (field: "space_size" | "space_used_size"): number =>
      spaces.reduce((sum, space) => sum + (isYoung(space) ? 0 : space[field]), 0)
    const pages = sumOld("space_size")
    const heapUsed = Math.min(pages, mostPageFactor * sumOld("space_used_size"))
    return { heapBytes: limit - young, heapUsed, pages, live: used + external, keyBytes: this.#keyBytes }
  }
}

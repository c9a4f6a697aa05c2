/**
 * A simulated storage device with one queue. Writes take time, complete in the order in which they were issued, and are
 * durable when complete. A crash keeps a random prefix of the pending writes. Each write is atomic.
 *
 * The real stores can have exactly the same results after a power loss. The log's segments write one frame at a time,
 * each only after the previous one is durable, and a frame (hard state, base and entries of one step) either matches
 * its checksums or is ignored as a torn end. So lost, torn or reordered sectors always leave a prefix of the log
 * (`SegmentRecovery.ts` of `storage-lmdb`, and its `PowerLoss.slow.test.ts` with random subsets of sectors). An
 * identity is written in several steps, and counts only after the last one, the identity file. Checkpoints and installs
 * are single LMDB commits, one after another. Log and state are separate devices, so any prefix of one can occur with
 * any prefix of the other.
 */
import { StorageFailed } from "@distkv/core"
import { Effect } from "effect"
import type { Prng } from "./Prng.ts"
import type { DiskObserver } from "./SimDisk.ts"
import type { SimHost } from "./SimHost.ts"
import { SimThrottle } from "./SimThrottle.ts"
import type { SimWorld } from "./SimWorld.ts"

/** The current behaviour of a device. Faults and tests may change it at any time. */
export interface DeviceFaults {
  /** Minimum duration of a write, in milliseconds. */
  minDelayMs: number
  /** Mean of the exponential part of a write's duration, in milliseconds. */
  meanDelayMs: number
  /** Writes are accepted but never complete. */
  hangs: boolean
  /** This many of the next writes fail. Each may or may not have reached the disk. */
  failNext: number
  /** All writes fail without reaching the disk. */
  refuses: boolean
  /** The pending writes that survive a crash: none, all, or a random prefix. */
  onCrash: "none" | "all" | "prefix"
}

/**
 * A write that takes longer than this, including its time in the queue, may count as stuck: the commit timeout is at
 * least one second, on clocks that run up to twice as fast.
 */
const stuckAfterMs = 480

/** A process that must stop has to do so within this time, in milliseconds of its own running time. */
const endsWithinMs = 5000

/** The crash points of each kind of write. */
const pointsOf = {
  log: { issued: "log write issued", done: "log write done", told: "log write told" },
  vote: { issued: "log write issued", done: "term or vote written", told: "log write told" },
  checkpoint: { issued: "checkpoint issued", done: "checkpoint done", told: null },
  snapshot: { issued: "snapshot issued", done: "snapshot done", told: null },
  install: { issued: "install issued", done: "install done", told: null }
} as const

/** Special writes of the log, which have additional crash points. */
export type Moment = "truncation" | "compaction" | "identity"

interface PendingWrite {
  readonly what: keyof typeof pointsOf
  readonly moment: Moment | null
  readonly issuedAt: number
  readonly operations: number
  readonly apply: () => void
  readonly settle: (exit: Effect.Effect<void, StorageFailed>) => void
}

export class SimDevice {
  readonly faults: DeviceFaults = {
    minDelayMs: 0.05,
    meanDelayMs: 0.5,
    hangs: false,
    failNext: 0,
    refuses: false,
    onCrash: "prefix"
  }
  /** Number of successful writes. */
  writes = 0
  /** Shared by the devices of one volume. */
  throttle: SimThrottle = new SimThrottle()
  private readonly observer: DiskObserver | null
  private readonly world: SimWorld
  private readonly name: string
  private readonly random: Prng
  private queue: Array<PendingWrite> = []
  private host: SimHost | null = null
  private busy = false
  private failed = false
  /** True once the process has been notified of the failure, which may be delayed. */
  private told = false
  private hung = false
  private run = 0

  constructor(world: SimWorld, name: string, random: Prng, observer: DiskObserver | null = null) {
    this.observer = observer
    this.world = world
    this.name = name
    this.random = random
  }

  /** True if a write of this run has failed. Then nothing may be written until the next start. */
  get hasFailed(): boolean {
    return this.failed
  }

  /** True if this run's process may stop itself, because a write has failed or hung. */
  get isFaulty(): boolean {
    return this.failed || this.hung || this.faults.hangs
  }

  /** Connects the device to a process of `host`. */
  attach(host: SimHost): void {
    this.host = host
    this.failed = false
    this.told = false
    // An earlier hang may last long enough for this run to stop.
    this.hung = this.faults.hangs
  }

  /** Blocks all writes until `resume`. */
  hang(): void {
    this.faults.hangs = true
    this.hung = true
  }

  /** Issues a write. `apply` makes its change durable when the write completes, even if the caller was interrupted. */
  write(
    what: keyof typeof pointsOf,
    apply: () => void,
    moment: Moment | null = null,
    operations = 1
  ): Effect.Effect<void, StorageFailed> {
    return Effect.callback<void, StorageFailed>((resume) => {
      const host = this.host
      if (host === null || host.isDead) return
      if (this.failed && !this.told) {
        // A store rejects all writes after a failure, even if the process has not been notified yet.
        host.arrive(() => resume(Effect.fail(new StorageFailed({ message: `${this.name}: a write has failed` }))))
        return
      }
      if (this.failed) this.observer?.broken("D01", `${this.name} is written to after a write has failed: ${what}`)
      const issuedAt = this.world.now
      this.queue.push({ what, moment, issuedAt, operations, apply, settle: (exit) => host.arrive(() => resume(exit)) })
      host.trap.pass(pointsOf[what].issued)
      if (moment !== null) host.trap.pass(`${moment} issued`)
      this.next()
    })
  }

  /** Reads after a short delay. The value is taken at the end of the delay. */
  read<A>(take: () => A): Effect.Effect<A, StorageFailed> {
    return Effect.callback<A, StorageFailed>((resume) => {
      const host = this.host
      if (host === null) return
      host.after(this.random.exponential(this.faults.minDelayMs), () => {
        try {
          resume(Effect.succeed(take()))
        } catch (error) {
          resume(Effect.fail(storageFailed(error)))
        }
      })
    })
  }

  /** Checks that the process, which has just read damaged data, stops in time. */
  mustEnd(what: string): void {
    const { host, world } = this
    if (host === null) return
    const began = host.runningMs
    const look = () => {
      if (host.isDead || this.isFaulty) return
      if (host.runningMs - began < endsWithinMs) world.after(endsWithinMs, look)
      else this.observer?.broken("D02", `${this.name}: its process continues although it has read ${what}`)
    }
    world.after(endsWithinMs, look)
  }

  /** Ends a hang and continues the pending writes. */
  resume(): void {
    this.faults.hangs = false
    this.next()
  }

  /** Ends all faults that make writes fail, and the limit of operations. */
  mend(): void {
    this.throttle.operationsPerSecond = Number.POSITIVE_INFINITY
    this.faults.failNext = 0
    this.faults.refuses = false
  }

  /** Simulates a power failure. Pending writes survive as configured by `onCrash`, without notification. */
  crash(): void {
    const unfinished = this.queue
    this.queue = []
    this.busy = false
    this.run++
    this.host = null
    const kept = this.faults.onCrash === "none" || unfinished.length === 0
      ? 0
      : this.faults.onCrash === "all"
      ? unfinished.length
      : this.random.int(0, unfinished.length)
    for (const write of unfinished.slice(0, kept)) write.apply()
    if (unfinished.length > 0) {
      this.world.timeline.record(this.world.now, null, `${this.name}: ${kept} of ${unfinished.length} writes survive`)
    }
  }

  private next(): void {
    if (this.busy || this.faults.hangs) return
    const write = this.queue[0]
    if (write === undefined) return
    this.busy = true
    const run = this.run
    const delay = this.faults.minDelayMs + this.random.exponential(this.faults.meanDelayMs) +
      this.throttle.reserve(this.world.now, write.operations)
    if (this.world.now + delay - write.issuedAt > stuckAfterMs) this.hung = true
    this.world.after(delay, () => {
      if (run !== this.run) return
      this.busy = false
      if (this.faults.hangs) return
      this.queue.shift()
      this.finish(write)
      this.next()
    })
  }

  private fail(write: PendingWrite, error: StorageFailed): void {
    this.failed = true
    this.host?.arrive(() => void (this.told = true))
    write.settle(Effect.fail(error))
  }

  private finish(write: PendingWrite): void {
    if (this.faults.refuses) {
      this.world.timeline.record(this.world.now, null, `${this.name}: write finds no space`)
      this.fail(write, new StorageFailed({ message: `${this.name}: no space left on device (simulated)` }))
      return
    }
    if (this.faults.failNext > 0) {
      this.faults.failNext--
      const reached = this.random.chance(0.5)
      if (reached) write.apply()
      this.world.timeline.record(this.world.now, null, `${this.name}: write fails, ${reached ? "" : "not "}on disk`)
      this.fail(write, new StorageFailed({ message: `${this.name}: input/output error (simulated)` }))
      return
    }
    try {
      write.apply()
    } catch (error) {
      this.fail(write, storageFailed(error))
      return
    }
    this.writes++
    this.world.timeline.mixText(write.what)
    const points = pointsOf[write.what]
    const { host } = this
    if (host?.trap.pass(points.done) === true) return
    if (write.moment !== null && host?.trap.pass(`${write.moment} done`) === true) return
    write.settle(Effect.void)
    if (points.told !== null) host?.trap.pass(points.told)
  }
}

const storageFailed = (error: unknown): StorageFailed =>
  error instanceof StorageFailed ? error : new StorageFailed({ message: String(error), cause: error })

/** This package's errors are all `StorageFailed`. After the first failed commit, every further write fails. */
import { isToBeReplaced, StorageFailed } from "@distkv/core"
import { describeThrown, untrustedData } from "@distkv/core/internal"
import { Effect } from "effect"
import { timeRead } from "./DiskWaits.ts"

/** The message of a thrown value. */
export const describeCause = (cause: unknown): string => describeThrown(cause)

/** LMDB's errors for pages that contradict each other. */
const damaged = /^MDB_(?:CORRUPTED|PAGE_NOTFOUND|INVALID)\b/

/** Returns a `StorageFailed` unchanged, and wraps any other error with the operation that failed. */
export const storageFailed = (doing: string, cause: unknown): StorageFailed => {
  if (cause instanceof StorageFailed) return cause
  const reason = describeCause(cause)
  const message = `${doing}: ${reason}`
  return damaged.test(reason) ? untrustedData(message, cause) : new StorageFailed({ message, cause })
}

/** The error for data written by a newer version of distkv. */
export const newerFormat = (what: string, found: number, known: number): StorageFailed =>
  new StorageFailed({
    message:
      `${what} has format ${found}, but this version of distkv reads formats up to ${known}: use the newer version`
  })

/** The error for an intact log entry that a newer version of distkv has written. */
export const newerEntry = (index: number, flaw: string): StorageFailed =>
  new StorageFailed({ message: `the log's entry ${index} is of a newer distkv (${flaw}): use the newer version` })

/** Runs a read of LMDB, counts its wait for the disk, and turns its errors into `StorageFailed`. */
export const reading = <A>(doing: string, read: () => A): A => {
  try {
    return timeRead(read)
  } catch (cause) {
    throw storageFailed(doing, cause)
  }
}

/**
 * Converts a promise to an effect. An interrupted caller stops waiting, but the operation continues: a pending commit
 * cannot be cancelled.
 */
export const started = <A>(doing: string, start: () => Promise<A>): Effect.Effect<A, StorageFailed> =>
  Effect.callback((resume) => {
    start().then(
      (value) => resume(Effect.succeed(value)),
      (cause: unknown) => resume(Effect.fail(storageFailed(doing, cause)))
    )
  })

/**
 * Runs long work that checks `isCancelled` between its steps. An interruption waits until the work has ended, so that
 * it cannot touch resources that are released afterwards.
 */
export const cancellable = <A, E>(
  run: (isCancelled: () => boolean) => Promise<A>,
  failure: (cause: unknown) => E
): Effect.Effect<A, E> =>
  Effect.callback<A, E>((resume) => {
    let cancelled = false
    const done = run(() => cancelled).then(
      (value) => resume(Effect.succeed(value)),
      (cause: unknown) => resume(Effect.fail(failure(cause)))
    )
    return Effect.promise(() => {
      cancelled = true
      return done
    })
  })

/**
 * Stops all writes after the first failed or stuck commit. What is on disk is unknown until the next start, and a disk
 * that failed to sync may report success the next time without having stored the data.
 */
export class FailStop {
  /** True once a closing node waits for the commits, which then get less time (`CommitWatch.ts`). */
  isHurried = false
  private first: StorageFailed | null = null

  get failure(): StorageFailed | null {
    return this.first
  }

  /** Records the failure unless there is an earlier one, and returns the recorded one. */
  fail(message: string, cause?: unknown): StorageFailed {
    const replaceNode = cause instanceof StorageFailed && isToBeReplaced(cause)
    this.first ??= new StorageFailed({
      message: `${message}. This node stops${replaceNode ? "" : "; check the disk, then start it again"}`,
      ...(replaceNode ? { replaceNode } : {}),
      ...(cause === undefined ? {} : { cause })
    })
    return this.first
  }

  /** Throws the recorded failure, if any. */
  check(): void {
    if (this.first !== null) throw this.first
  }
}

/** Runs tasks one at a time, in the order in which they were submitted. */
export class Sequence {
  private readonly waiting: Array<() => void> = []
  private isBusy = false

  /** Starts the task at once if no other is in progress. It must call `leave` when it has ended. */
  enter(task: () => void): void {
    if (this.isBusy) return void this.waiting.push(task)
    this.isBusy = true
    task()
  }

  leave(): void {
    const next = this.waiting.shift()
    if (next === undefined) this.isBusy = false
    // Tasks that end at once would otherwise call each other, and overflow the stack.
    else void Promise.resolve().then(next)
  }

  run<A>(task: () => Promise<A>): Promise<A> {
    const result = new Promise<void>((resolve) => this.enter(resolve)).then(task)
    const leave = (): void => this.leave()
    result.then(leave, leave)
    return result
  }

  /** Resolves once all tasks submitted so far have settled; never rejects. */
  idle(): Promise<void> {
    return this.run(() => Promise.resolve())
  }
}

/** Repeats a task in the background until it returns true, or until it fails. */
export class Repeated {
  private readonly task: () => Promise<boolean>
  private isRunning = false
  private isStopped = false

  constructor(task: () => Promise<boolean>) {
    this.task = task
  }

  /** Starts unless the task is being repeated already. */
  begin(): void {
    if (this.isRunning || this.isStopped) return
    this.isRunning = true
    this.next()
  }

  /** Stops repeating. A run in progress continues. */
  stop(): void {
    this.isStopped = true
  }

  private next(): void {
    this.task().then((isDone) => {
      this.isRunning = !isDone && !this.isStopped
      if (this.isRunning) this.next()
    }, ignore)
  }
}

const ignore = () => {}

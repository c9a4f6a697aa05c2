/** A store of one key, in simulated time, whose writes wait until a test answers them. */
import { SimWorld } from "@distkv/simulator/internal"
import { Cause, Effect, Exit, type Fiber } from "effect"
import type { DistKv, EntryChange, ReadEntry, SetResult } from "../../src/DistKv.ts"
import { CompareFailed, KeyNotFound, type WriteError } from "../../src/DistKvError.ts"
import type { Entry, Key } from "../../src/domain/Entry.ts"
import type { Revision } from "../../src/domain/Position.ts"
import { modifyOver, type QueuesByKey } from "../../src/recipes/Modify.ts"

type Service = DistKv["Service"]

interface Write {
  /** Null for a delete. */
  readonly value: string | null
  readonly ifRevision: number | undefined
  readonly timeout: number
  readonly answer: (exit: Exit.Exit<SetResult & { readonly deleted: boolean }, WriteError>) => void
}

const key = "k" as Key

export const textOf = (entry: Entry | null): string => entry === null ? "" : Buffer.from(entry.value).toString()

export class HeldStore {
  readonly world = new SimWorld({ seed: 1 })
  readonly queues: QueuesByKey = new Map()
  /** The writes without an answer. */
  readonly writes: Array<Write> = []
  readonly reads: Array<string | undefined> = []
  entry: Entry | null = null
  revision = 0 as Revision
  /** Replaces the answers of reads. */
  read: Service["get"] = (_, options) =>
    Effect.suspend(() => {
      const { entry, revision } = this
      this.reads.push(options?.consistency)
      return entry === null
        ? Effect.fail(new KeyNotFound({ key, revision }))
        : Effect.succeed<ReadEntry>({ ...entry, revision, consistency: "linearizable" })
    })
  private readonly modify = modifyOver(
    {
      get: (...args) => this.read(...args),
      set: (_, value, options) => this.hold(typeof value === "string" ? value : Buffer.from(value).toString(), options),
      delete: (_, options) => this.hold(null, options)
    },
    100,
    this.queues
  )

  /** Starts a call. */
  start(f: (entry: Entry | null) => readonly [unknown, EntryChange], timeout = 5000): Fiber.Fiber<unknown, unknown> {
    return this.world.root.fork(this.modify(key, f, { timeout }))
  }

  /** Starts a call that adds a letter, and returns what it found. */
  add(letter: string, timeout?: number): Fiber.Fiber<unknown, unknown> {
    return this.start((entry) => [textOf(entry), { value: textOf(entry) + letter }], timeout)
  }

  /** Starts a call that changes nothing, and returns what it found. */
  look(timeout?: number): Fiber.Fiber<unknown, unknown> {
    return this.start((entry) => [textOf(entry), null], timeout)
  }

  /** Another process sets the value, or deletes the entry. */
  change(value: string | null): Revision {
    const { entry } = this
    const revision = this.revision = (this.revision + 1) as Revision
    this.entry = value === null ? null : {
      key,
      value: Buffer.from(value),
      createRevision: entry?.createRevision ?? revision,
      modRevision: revision,
      version: (entry?.version ?? 0) + 1,
      leaseId: null
    }
    return revision
  }

  /** Executes the oldest write, and returns its value. */
  commit(): string | null {
    const { answer, ifRevision, value } = this.takeWrite()
    const { entry: current, revision } = this
    if (ifRevision !== (current?.modRevision ?? 0)) answer(Exit.fail(new CompareFailed({ current, revision })))
    else answer(Exit.succeed({ revision: this.change(value), created: current === null, deleted: value === null }))
    this.world.drain()
    return value
  }

  /** Fails the oldest write. */
  fail(error: WriteError): void {
    this.takeWrite().answer(Exit.fail(error))
    this.world.drain()
  }

  private takeWrite(): Write {
    const write = this.writes.shift()
    if (write === undefined) throw new Error("there is no write")
    return write
  }

  private hold(value: string | null, options: Parameters<Service["set"]>[2]): Effect.Effect<never, WriteError> {
    return Effect.callback((resume) => {
      const timeout = Number(options?.timeout)
      const answer: Write["answer"] = (exit) => resume(exit as Exit.Exit<never, WriteError>)
      this.writes.push({ value, ifRevision: options?.ifRevision, timeout, answer })
    })
  }
}

/** How a call has ended: its result and revision, or the tag of its error. */
export const endOf = (call: Fiber.Fiber<unknown, unknown>): unknown => {
  const exit = call.pollUnsafe()
  if (exit === undefined) return "waits"
  if (Exit.isSuccess(exit)) return Object.values(exit.value as object)
  if (Cause.hasInterruptsOnly(exit.cause)) return "interrupted"
  const error = Cause.squash(exit.cause)
  return typeof error === "object" && error !== null && "_tag" in error ? error._tag : `defect: ${String(error)}`
}

/**
 * One LMDB environment with a single writer. Commits are atomic, sequential, and durable once they succeed.
 *
 * A thread of our own commits them, because LMDB's asynchronous `batch` waits in libuv's pool. That is used only while
 * no thread can start. It would commit a partial batch if its body threw, so everything is encoded and checked before.
 */
import type { StorageFailed } from "@distkv/core"
import { maxTimerMs, untrustedData } from "@distkv/core/internal"
import { fileSystem, findMappedFile, hideFromChildren, type ThreadFile } from "@distkv/files/internal"
import type { Scope } from "effect"
import { Effect } from "effect"
import type { Database, Transaction } from "lmdb"
import { statSync } from "node:fs"
import { lockReaderTable } from "../directory/ReaderTableLock.ts"
import { settlesSoon, watched } from "../io/CommitWatch.ts"
import { type DiskFunctions, synchronousWritesFlush } from "../io/Disk.ts"
import type { FailStop } from "../io/Failure.ts"
import { describeCause, reading, storageFailed } from "../io/Failure.ts"
import { CommitThread } from "./commits/CommitThread.ts"
import { estimatePages } from "./commits/PageEstimate.ts"
import { LastingView } from "./LastingView.ts"
import { prepareLmdbFile } from "./LmdbHeader.ts"
import { openRoot, openTable, type Root } from "./Opening.ts"
import { ReadAhead } from "./ReadAhead.ts"
import { ResidentPages } from "./ResidentPages.ts"

/** Methods that are missing in LMDB's types. */
interface FastReads {
  /** The value, in a buffer that LMDB reuses for the next read. Only `length` gives the value's real length. */
  readonly getBinaryFast: (key: Buffer, options?: { readonly transaction: Transaction }) => Buffer | undefined
  /** A copy of the value. */
  readonly getBinary: (key: Buffer, options?: { readonly transaction: Transaction }) => Buffer | undefined
}

export type Rows = Omit<Database<Buffer, Buffer>, keyof FastReads> & FastReads

const pageBytes = 4096

/** Number of pages in a sub-database, from LMDB's statistics. */
const countPages = (rows: Rows): number => {
  const { overflowPages = 0, treeLeafPageCount = 0 }: { overflowPages?: number; treeLeafPageCount?: number } = rows
    .getStats()
  return overflowPages + treeLeafPageCount
}

/** With fewer changed pages, one plain transaction is faster. */
const manyPages = 4096
const smallRowBytes = 2048

/** Changes that are committed together. Keys are copied at the commit; values must not change until then. */
export class Batch {
  readonly steps: Array<Rows | Buffer | null> = []
  /** The size of all keys and values. */
  bytes = 0
  private clears = false
  /** Approximate number of pages that the commit reads and writes: each change may touch another page. */
  pages = 0

  get size(): number {
    return this.steps.length / 3
  }

  /** True if it changes so many pages that it is faster to sort it, and commit it in nested transactions. */
  get isScattered(): boolean {
    if (this.clears || this.size < manyPages || this.bytes > this.size * smallRowBytes) return false
    return estimatePages(this.steps, countPages) >= manyPages
  }

  put(rows: Rows, key: Buffer, value: Buffer): void {
    this.bytes += key.length + value.length
    this.pages += 1 + value.length / pageBytes
    this.steps.push(rows, key, value)
  }

  remove(rows: Rows, key: Buffer): void {
    this.bytes += key.length
    this.pages++
    this.steps.push(rows, key, null)
  }

  /** Removes all rows of a sub-database. */
  clear(rows: Rows): void {
    this.clears = true
    this.pages += countPages(rows)
    this.steps.push(rows, null, null)
  }

  /** Passes the changes to LMDB. Call it only within the body of `batch`. */
  record(): void {
    const { steps } = this
    for (let i = 0; i < steps.length; i += 3) {
      const rows = steps[i] as Rows
      const key = steps[i + 1] as Buffer | null
      const value = steps[i + 2] as Buffer | null
      // These promises settle together with the batch.
      if (key === null) void rows.clearAsync()
      else if (value === null) void rows.remove(key)
      else void rows.put(key, value)
    }
  }
}

/**
 * LMDB does not tell a commit's progress, and a large one must not count as stuck. So it gets the timeout once more for
 * every 10,000 pages, which by default allows 33 pages a second, and at least a millisecond for each.
 */
const findTimeoutMs = (commitTimeoutMs: number, { pages }: Batch): number =>
  Math.min(maxTimerMs, Math.round(commitTimeoutMs + pages * Math.max(1, commitTimeoutMs / 10_000)))

/** The pause after the thread could not start. */
const retryMs = 10_000

export interface EnvironmentOptions {
  /** The environment's file. */
  readonly path: string
  /** The environment's name in messages. */
  readonly name: string
  readonly disk: DiskFunctions
  readonly failStop: FailStop
  readonly commitTimeoutMs: number
  /** Called if a failed commit may still be in progress when the environment is closed. */
  readonly abandoned: () => void
  readonly warn?: ((message: string) => void) | undefined
  /** The memory of the container. Without it, the kernel reads ahead however large the file is. */
  readonly memoryBytes?: number | undefined
}

export class Environment {
  /** Is told of each commit when it begins. The function that it returns is called once that has succeeded. */
  observer: ((batch: Batch) => () => void) | null = null
  readonly view: LastingView = new LastingView(() =>
    reading(`the ${this.options.name} cannot be read`, () => this.snapshot())
  )
  readonly readAhead: ReadAhead
  readonly residentPages: ResidentPages
  private readonly root: Root
  private readonly names = new Map<Rows, string>()
  private readonly tables = new Map<string, Rows>()
  /** Started with the first batch; null if it cannot be. */
  private thread: Promise<CommitThread | null> | undefined
  /** When to try again to start it. */
  private retryAt = Infinity
  private hasWarned = false
  private isClosed = false
  /** Stays open, because the process may have no descriptor left later. */
  private flushed: ThreadFile | undefined
  private readonly options: EnvironmentOptions
  private durableBytes: number
  private readonly unlockReaderTable: () => void

  /** The file must be synced: its present size counts as durable. */
  constructor(root: Root, options: EnvironmentOptions) {
    this.root = root
    this.options = options
    this.durableBytes = statSync(options.path).size
    this.readAhead = new ReadAhead({
      memoryBytes: process.platform === "linux" ? options.memoryBytes ?? Infinity : Infinity,
      findMap: () => findMappedFile(options.path),
      warn: (message) => options.warn?.(message)
    })
    this.readAhead.resize(this.durableBytes)
    this.residentPages = new ResidentPages(options.path, (message) => options.warn?.(message))
    hideFromChildren(options.path)
    this.snapshot().done()
    this.unlockReaderTable = lockReaderTable(options.path)
  }

  /**
   * The size of the file after the last successful commit. A pending commit may have extended the file, but not
   * durably.
   */
  get fileBytes(): number {
    return this.durableBytes
  }

  /** The sub-databases that have been opened. */
  get allRows(): ReadonlyArray<Rows> {
    return [...this.tables.values()]
  }

  /** Those of them whose names match. */
  findRows(names: RegExp): ReadonlyArray<Rows> {
    return [...this.tables].filter(([name]) => names.test(name)).map(([, rows]) => rows)
  }

  rows(name: string): Rows {
    let rows = this.tables.get(name)
    if (rows === undefined) {
      // A transaction cannot read a sub-database that was opened after it.
      this.view.end()
      this.tables.set(name, rows = openTable(this.root, name))
      this.names.set(rows, name)
    }
    return rows
  }

  /** A view of the committed data, unaffected by later commits until `done`. */
  snapshot(): Transaction {
    return this.root.useReadTransaction()
  }

  /** Resolves when the batch is durable; rejects with `StorageFailed`, and so do all later commits. */
  async commit(batch: Batch): Promise<void> {
    const { commitTimeoutMs, disk, failStop, name, path } = this.options
    failStop.check()
    if (batch.size === 0) return
    // A new thread would open the file again, perhaps after the directory was unlocked.
    if (this.isClosed) throw storageFailed(`the ${name} cannot be written`, "it is closed")
    const ended = this.observer?.(batch)
    const write = await this.prepareForThread(batch)
    this.view.suspend()
    const committed = disk.commit(async () => {
      await (write?.() ?? this.root.batch(() => {
        batch.record()
      }))
      if (!synchronousWritesFlush()) await this.flush()
    }).then(() => {
      this.durableBytes = statSync(path).size
    })
    await watched(name, committed, findTimeoutMs(commitTimeoutMs, batch), failStop)
    this.view.resume()
    this.readAhead.resize(this.durableBytes)
    ended?.()
  }

  async close(): Promise<void> {
    const { abandoned, failStop } = this.options
    this.isClosed = true
    this.readAhead.close()
    this.view.suspend()
    const closed = this.closeFiles()
    if (failStop.failure === null) {
      await closed
    } else if (!await settlesSoon(closed)) {
      abandoned()
    }
  }

  private async closeFiles(): Promise<void> {
    try {
      await (await this.thread)?.close()
      await this.root.close()
    } finally {
      this.unlockReaderTable()
      await this.flushed?.close()
    }
  }

  /** LMDB completes a commit by writing its meta page synchronously; this flushes that page from the drive's cache. */
  private async flush(): Promise<void> {
    this.flushed ??= await fileSystem.open(this.options.path, "r")
    await this.flushed.datasync()
  }

  /** Returns the function that commits the batch, or null if there is no thread. */
  private async prepareForThread(batch: Batch): Promise<(() => Promise<void>) | null> {
    if (performance.now() >= this.retryAt) [this.thread, this.retryAt] = [undefined, Infinity]
    const thread = await (this.thread ??= CommitThread.start(this.options.path).catch((cause: unknown) => {
      const effect = "checkpoints are slower, and wait in the thread pool of the process"
      if (!this.hasWarned) this.options.warn?.(`${effect}, because no thread could start: ${describeCause(cause)}`)
      this.hasWarned = true
      this.retryAt = performance.now() + retryMs
      return null
    }))
    if (thread === null) return null
    const packed = await thread.pack(batch, this.names)
    return async () => {
      await thread.commit(packed)
      this.root.resetReadTxn()
    }
  }
}

/** Opens an environment for the lifetime of the scope. `prepareFiles` must have accepted its file. */
export const openEnvironment = (options: EnvironmentOptions): Effect.Effect<Environment, StorageFailed, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.try({
      try: () => new Environment(openRoot(options.path), options),
      catch: (cause) => storageFailed(`the ${options.name} ${options.path} cannot be opened`, cause)
    }),
    // A failed close loses nothing: everything acknowledged is durable.
    (environment) => Effect.ignore(Effect.tryPromise(() => environment.close()))
  )

/**
 * Fails if one of the files is damaged. Check all files before opening any. `leastBytes` are sizes that the files are
 * known to have had, in the same order.
 */
export const prepareFiles = Effect.fnUntraced(
  function*(
    files: ReadonlyArray<EnvironmentOptions>,
    leastBytes: ReadonlyArray<number>
  ): Effect.fn.Return<void, StorageFailed> {
    for (const [i, { name, path }] of files.entries()) {
      const flaw = yield* Effect.sync(() => prepareLmdbFile(path, leastBytes[i] ?? 0))
      if (flaw !== null) {
        return yield* untrustedData(`the ${name} ${path} is damaged: ${flaw}`)
      }
    }
  }
)

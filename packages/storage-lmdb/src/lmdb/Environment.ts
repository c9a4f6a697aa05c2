/**
 * One LMDB environment with a single writer. Commits are atomic, sequential, and durable once they succeed.
 *
 * The options are required for that. `overlappingSync` would make data readable before it is durable. With
 * `eventTurnBatching`, a failed commit would end the process instead of rejecting one promise. `batch` commits on one
 * of LMDB's threads, so it does not block the event loop. It would commit a partial batch if its body threw, so
 * everything is encoded and checked beforehand.
 */
import type { StorageFailed } from "@distkv/core"
import { untrustedData } from "@distkv/core/internal"
import type { Scope } from "effect"
import { Effect } from "effect"
import type { Database, RootDatabase, Transaction } from "lmdb"
import { open } from "lmdb"
import { statSync } from "node:fs"
import { open as openFile } from "node:fs/promises"
import { settlesSoon, watched } from "../io/CommitWatch.ts"
import { type DiskFunctions, synchronousWritesFlush } from "../io/Disk.ts"
import type { FailStop } from "../io/Failure.ts"
import { storageFailed } from "../io/Failure.ts"
import { prepareLmdbFile } from "./LmdbHeader.ts"

/** Methods that are missing in LMDB's types. */
interface FastReads {
  /** The value, in a buffer that LMDB reuses for the next read. Only `length` gives the value's real length. */
  readonly getBinaryFast: (key: Buffer, options?: { readonly transaction: Transaction }) => Buffer | undefined
  /** A copy of the value. */
  readonly getBinary: (key: Buffer, options?: { readonly transaction: Transaction }) => Buffer | undefined
}

export type Rows = Omit<Database<Buffer, Buffer>, keyof FastReads> & FastReads

const binary = { encoding: "binary", keyEncoding: "binary" } as const

/** Reserved address space. It takes no disk space, and the map grows beyond it if needed. */
const mapBytes = 2 ** 36

const pageBytes = 4096

/** Number of pages in a sub-database, from LMDB's statistics. */
const countPages = (rows: Rows): number => {
  const { overflowPages = 0, treeLeafPageCount = 0 }: { overflowPages?: number; treeLeafPageCount?: number } = rows
    .getStats()
  return overflowPages + treeLeafPageCount
}

/** Changes that are committed together. Keys are copied at the commit; values must not change until then. */
export class Batch {
  private readonly steps: Array<Rows | Buffer | null> = []
  /** Approximate number of pages that the commit reads and writes: each change may touch another page. */
  pages = 0

  get size(): number {
    return this.steps.length / 3
  }

  put(rows: Rows, key: Buffer, value: Buffer): void {
    this.pages += 1 + value.length / pageBytes
    this.steps.push(rows, key, value)
  }

  remove(rows: Rows, key: Buffer): void {
    this.pages++
    this.steps.push(rows, key, null)
  }

  /** Removes all rows of a sub-database. */
  clear(rows: Rows): void {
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

/** LMDB completes a commit by writing its meta page synchronously; this flushes that page from the drive's cache. */
const flush = async (path: string): Promise<void> => {
  const file = await openFile(path, "r")
  try {
    await file.datasync()
  } finally {
    await file.close()
  }
}

/** Extra time for each page of a commit on a slow disk, in milliseconds: a large commit must not count as stuck. */
const slowestPageMs = 1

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
}

export class Environment {
  private readonly root: RootDatabase<Buffer, Buffer>
  private readonly options: EnvironmentOptions
  private durableBytes: number

  /** The file must be synced: its present size counts as durable. */
  constructor(root: RootDatabase<Buffer, Buffer>, options: EnvironmentOptions) {
    this.root = root
    this.options = options
    this.durableBytes = statSync(options.path).size
  }

  /**
   * The size of the file after the last successful commit. A pending commit may have extended the file, but not
   * durably.
   */
  get fileBytes(): number {
    return this.durableBytes
  }

  rows(name: string): Rows {
    return this.root.openDB({ name, ...binary })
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
    const committed = disk.commit(async () => {
      await this.root.batch(() => {
        batch.record()
      })
      if (!synchronousWritesFlush()) await flush(path)
    }).then(() => {
      this.durableBytes = statSync(path).size
    })
    await watched(name, committed, Math.round(commitTimeoutMs + batch.pages * slowestPageMs), failStop)
  }

  async close(): Promise<void> {
    const { abandoned, failStop } = this.options
    const closed = this.root.close().then(() => true)
    if (failStop.failure === null) {
      await closed
    } else if (!await settlesSoon(closed)) {
      abandoned()
    }
  }
}

/** Opens an environment for the lifetime of the scope. `prepareFiles` must have accepted its file. */
export const openEnvironment = (options: EnvironmentOptions): Effect.Effect<Environment, StorageFailed, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.try({
      try: () => {
        const lmdbOptions = {
          path: options.path,
          ...binary,
          maxDbs: 32,
          mapSize: mapBytes,
          overlappingSync: false,
          eventTurnBatching: false,
          permissionsMode: 0o600
        }
        const root = open<Buffer, Buffer>(lmdbOptions)
        return new Environment(root, options)
      },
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

/** Files that are written from a view of the state and read more slowly: snapshots, and copies of a range. */
import {
  type ClusterId,
  type EntryCopy,
  type Revision,
  type Scan,
  type SnapshotContent,
  SnapshotUnwritten,
  type StateMeta,
  StorageFailed,
  type StoredSnapshot
} from "@distkv/core"
import { Effect, type Scope } from "effect"
import { cancellable, describeCause, Sequence } from "../io/Failure.ts"
import { CopySpace, EntryCopyFile } from "./EntryCopyFile.ts"
import { buildSnapshot, type View } from "./SnapshotBuild.ts"
import { onFile, SnapshotFile } from "./SnapshotFile.ts"

const doing = "the state cannot be read"

/**
 * Maximum number of commits with open views. Each takes one of LMDB's 126 readers. Without a free one, every read of
 * the node would fail.
 */
const maxViewedCommits = 64

/** Maximum number of concurrent writers. With hundreds, each turn of the event loop would take a second. */
const copyLanes = 4

const unwritten = (what: string) => (cause: unknown): SnapshotUnwritten | StorageFailed =>
  cause instanceof StorageFailed ? cause : new SnapshotUnwritten({ message: `${what}: ${describeCause(cause)}`, cause })

/** A view of the state; its position is null if there was no checkpoint. */
export type StateView = View & { readonly meta: StateMeta | null }

const canRead = ({ compactRevision, revision }: StateMeta, past: View["past"], at: Revision): boolean =>
  at <= revision && at >= Math.max(compactRevision, past?.since ?? revision)

export class OutgoingFiles {
  private readonly directory: string
  private readonly openView: () => Promise<StateView>
  private readonly space: CopySpace
  /** Number of files so far, for their names. */
  private built = 0
  private isClosing = false
  private readonly lanes = Array.from({ length: copyLanes }, () => new Sequence())
  /** Work on views. */
  private readonly work = new Set<Promise<unknown>>()
  /** The number of open views of each transaction. Views of the same commit share one. */
  private readonly views = new Map<View["transaction"], number>()

  constructor(directory: string, openView: () => Promise<StateView>, spaceLeft: () => Promise<number>) {
    this.directory = directory
    this.openView = openView
    this.space = new CopySpace(spaceLeft)
  }

  /** Ends all work on views, which must not outlive the environment. */
  async close(): Promise<void> {
    this.isClosing = true
    while (this.work.size > 0) await Promise.allSettled(this.work)
  }

  /** Makes `close` wait for work on a view. */
  private track<A>(work: Promise<A>): Promise<A> {
    const ended = () => void this.work.delete(work)
    this.work.add(work)
    work.then(ended, ended)
    return work
  }

  private async open(most = maxViewedCommits): Promise<StateView> {
    if (this.isClosing) throw new StorageFailed({ message: `${doing}: the store is closing` })
    const view = await this.openView()
    this.views.set(view.transaction, (this.views.get(view.transaction) ?? 0) + 1)
    if (this.views.size <= most) return view
    this.release(view)
    throw new Error("too many copies are in progress; try again later")
  }

  private release({ transaction }: View): void {
    const left = (this.views.get(transaction) ?? 1) - 1
    if (left === 0) this.views.delete(transaction)
    else this.views.set(transaction, left)
    transaction.done()
  }

  /** Builds a snapshot of the last checkpoint; null if there is none. */
  snapshot(
    clusterId: ClusterId | null,
    content: SnapshotContent = "whole"
  ): Effect.Effect<StoredSnapshot | null, SnapshotUnwritten | StorageFailed, Scope.Scope> {
    return Effect.gen({ self: this }, function*() {
      const file = yield* SnapshotFile.make(this.directory, `outgoing-${++this.built}`)
      const build = async (wasCancelled: () => boolean) => {
        // Snapshots for followers are built one at a time, and must not wait for the copies of clients.
        const view = await this.open(content === "whole" ? Infinity : maxViewedCommits)
        const isCancelled = () => wasCancelled() || this.isClosing
        try {
          return view.meta === null
            ? null
            : await buildSnapshot(view, { meta: view.meta, clusterId, content, isCancelled }, file)
        } finally {
          this.release(view)
        }
      }
      const built = yield* cancellable(
        (wasCancelled) => this.track(build(wasCancelled)),
        unwritten("a snapshot cannot be built")
      )
      if (built === null) return null
      const read = (offset: number, length: number) =>
        onFile("a snapshot cannot be read", () => file.read(offset, length))
      return { ...built, read }
    })
  }

  /**
   * Copies a range of the last checkpoint into a file, as it was at `at` or as it is. Null if there is no checkpoint,
   * or if that revision cannot be read in it.
   */
  copy(
    scan: Scan,
    at: Revision | null
  ): Effect.Effect<EntryCopy | null, SnapshotUnwritten | StorageFailed, Scope.Scope> {
    return Effect.gen({ self: this }, function*() {
      const steps = this.lanes[++this.built % copyLanes]!
      const file = yield* SnapshotFile.make(this.directory, `outgoing-${this.built}`)
      const begin = async () => {
        const view = await this.open()
        const { meta, past } = view
        if (meta === null || (at !== null && !canRead(meta, past, at))) {
          this.release(view)
          return null
        }
        const options = {
          scan,
          at: at === meta.revision ? null : at,
          steps,
          space: this.space,
          isClosing: () => this.isClosing,
          release: () => this.release(view)
        }
        const copy = new EntryCopyFile(file, view, options)
        void this.track(copy.written)
        return { revision: at ?? meta.revision, copy }
      }
      const failed = unwritten("entries cannot be copied")
      const opened = yield* Effect.acquireRelease(
        Effect.tryPromise({ try: () => this.track(begin()), catch: failed }),
        (begun) => begun === null ? Effect.void : Effect.promise(() => begun.copy.close())
      )
      if (opened === null) return null
      const reread = (): EntryCopy["next"] => Effect.tryPromise({ try: opened.copy.read(), catch: failed })
      return { revision: opened.revision, next: reread(), reread }
    })
  }
}

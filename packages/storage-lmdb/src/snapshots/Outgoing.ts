/** What is read from a view of the state over many turns: snapshots, and copies of a range. */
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
import type { Volume } from "../space/Volume.ts"
import { CopyFiles } from "./CopyFiles.ts"
import { onFile } from "./SnapshotFile.ts"
import type { HeldView, Reader, View } from "./StateViews.ts"
import { type Lane, StreamedCopy } from "./StreamedCopy.ts"
import { StreamedSnapshot } from "./StreamedSnapshot.ts"

/** Maximum number of copies that work at once. With hundreds, each turn of the event loop would take a second. */
const copyLanes = 4

const unwritten = (what: string) => (cause: unknown): SnapshotUnwritten | StorageFailed =>
  cause instanceof StorageFailed ? cause : new SnapshotUnwritten({ message: `${what}: ${describeCause(cause)}`, cause })

const canRead = ({ compactRevision, revision }: StateMeta, past: View["past"], at: Revision): boolean =>
  at <= revision && at >= Math.max(compactRevision, past?.since ?? revision)

export class Outgoing {
  private readonly volume: Volume
  private readonly openView: (reader: Reader) => Promise<HeldView>
  private readonly files: CopyFiles
  private copies = 0
  private readonly lanes = Array.from(
    { length: copyLanes },
    (): Lane => ({ reads: new Sequence(), writes: new Sequence() })
  )

  constructor(volume: Volume, openView: (reader: Reader) => Promise<HeldView>) {
    this.volume = volume
    this.openView = openView
    this.files = new CopyFiles(volume)
  }

  /** Builds a snapshot of the last checkpoint; null if there is none. */
  snapshot(
    clusterId: ClusterId | null,
    content: SnapshotContent = "whole"
  ): Effect.Effect<StoredSnapshot | null, SnapshotUnwritten | StorageFailed, Scope.Scope> {
    return Effect.gen({ self: this }, function*() {
      const failed = unwritten("a snapshot cannot be built")
      const view = yield* this.hold(content === "whole" ? "follower" : "client", failed)
      const { meta } = yield* Effect.try({ try: () => view.use(), catch: failed })
      if (meta === null) {
        view.release()
        return null
      }
      const stream = new StreamedSnapshot(view, { meta, clusterId, content }, this.volume)
      // The next start removes a file that is left.
      yield* Effect.addFinalizer(() => Effect.ignore(Effect.tryPromise(() => stream.close())))
      const built = yield* cancellable((isCancelled) => stream.identify(isCancelled), failed)
      const read = (offset: number, length: number) =>
        onFile("a snapshot cannot be read", () => stream.read(offset, length))
      return { ...built, read }
    })
  }

  /**
   * Copies a range of the last checkpoint, as it was at `at` or as it is. Null if there is no checkpoint,
   * or if that revision cannot be read in it.
   */
  copy(
    scan: Scan,
    at: Revision | null
  ): Effect.Effect<EntryCopy | null, SnapshotUnwritten | StorageFailed, Scope.Scope> {
    return Effect.gen({ self: this }, function*() {
      const lane = this.lanes[++this.copies % copyLanes]!
      const failed = unwritten("entries cannot be copied")
      const view = yield* this.hold("client", failed)
      const { meta, past } = yield* Effect.try({ try: () => view.use(), catch: failed })
      if (meta === null || (at !== null && !canRead(meta, past, at))) {
        view.release()
        return null
      }
      const copy = new StreamedCopy(view, { scan, at: at === meta.revision ? null : at }, lane, this.volume, this.files)
      // The next start removes a file that is left.
      yield* Effect.addFinalizer(() => Effect.ignore(Effect.tryPromise(() => copy.close())))
      const read = (bytes: number): EntryCopy["next"] => Effect.tryPromise({ try: copy.read(bytes), catch: failed })
      return { revision: at ?? meta.revision, next: read(Infinity), reread: () => read(Infinity), measure: read }
    })
  }

  private hold<E>(reader: Reader, failed: (cause: unknown) => E): Effect.Effect<HeldView, E, Scope.Scope> {
    return Effect.acquireRelease(
      Effect.tryPromise({ try: () => this.openView(reader), catch: failed }),
      (view) => Effect.sync(() => view.release())
    )
  }
}

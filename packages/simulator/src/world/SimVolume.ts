/** The space of a simulated disk, and the members of a state store that deal with it. */
import { SnapshotUnwritten, type StateSpace, type StateStore } from "@distkv/core"
import { Effect } from "effect"
import type { DiskObserver, SimDisk } from "./SimDisk.ts"

const MiB = 1024 * 1024

/** A volume that log and state fill. */
interface Size {
  readonly bytes: number
  readonly reserveBytes: number
  readonly quotaBytes?: number
}

const nothing = { freeBytes: 0, usedBytes: 0, reusableBytes: 0, lentBytes: 0, quotaBytes: null, pageBytes: 1 }

export class SimVolume {
  /**
   * Null for a store that tells only the disk's `spaceLeft`. A `cramped` one suits the few bytes of a random run: no
   * snapshot fits beside its state, and below the reserve it has room for only a few entries.
   */
  size: Size | "cramped" | null = null
  private incomingBytes = 0
  private readonly disk: SimDisk
  private readonly observer: DiskObserver | null

  constructor(disk: SimDisk, observer: DiskObserver | null) {
    this.disk = disk
    this.observer = observer
  }

  get left(): number | null {
    const { disk, size } = this
    return size === null || size === "cramped" ? disk.spaceLeft : this.measure(size).freeBytes - size.reserveBytes
  }

  extend(store: StateStore["Service"]): StateStore["Service"] {
    if (this.size === null) return store
    const { state, stateDevice } = this.disk
    const { past } = store
    const checkPresent = Effect.suspend(() =>
      state.discardedFor === null
        ? Effect.void
        : Effect.fail(new SnapshotUnwritten({ message: "the state was discarded" }))
    )
    const forget = Effect.sync(() => void (this.incomingBytes = 0))
    this.incomingBytes = 0
    return {
      ...store,
      snapshot: (...options) => Effect.andThen(checkPresent, store.snapshot(...options)),
      past: past && {
        ...past,
        copy: (scan) => Effect.andThen(checkPresent, past.copy(scan)),
        copyAt: past.copyAt && ((scan, at) => Effect.andThen(checkPresent, past.copyAt!(scan, at)))
      },
      space: Effect.sync(() => this.measure(this.size!)),
      discard: (last, rows) => stateDevice.write("snapshot", () => state.discard(last, rows)),
      discardedFor: () => state.discardedFor,
      receive: Effect.map(Effect.acquireRelease(store.receive, () => forget), (incoming) => ({
        ...incoming,
        append: (bytes) => Effect.andThen(this.admit(bytes.length), incoming.append(bytes)),
        install: Effect.andThen(forget, incoming.install)
      }))
    }
  }

  private admit(bytes: number): Effect.Effect<void, SnapshotUnwritten> {
    return Effect.suspend(() => {
      if (this.size !== "cramped" && this.left! + this.size!.reserveBytes / 4 < bytes) {
        return Effect.fail(new SnapshotUnwritten({ message: "no room for a snapshot", lacksRoom: true }))
      }
      this.incomingBytes += bytes
      return Effect.void
    })
  }

  private measure(size: Size | "cramped"): StateSpace {
    const { disk } = this
    if (size === "cramped") {
      const usedBytes = (disk.state.meta?.applied.index ?? 0) === 0 ? 0 : 256 * MiB
      return (disk.spaceLeft ?? 1) > 0
        ? { ...nothing, freeBytes: 512 * MiB - usedBytes, reserveBytes: 256 * MiB, usedBytes }
        : { ...nothing, reusableBytes: 256 * MiB, reserveBytes: 4096 }
    }
    const usedBytes = disk.state.bytes + this.incomingBytes
    const freeBytes = size.bytes - usedBytes - disk.logBytes
    if (freeBytes < 0) {
      this.observer?.broken("I77", `${disk.node} has written ${-freeBytes} bytes more than its disk holds`)
    }
    const { quotaBytes = null, reserveBytes } = size
    return { ...nothing, freeBytes, usedBytes, historySurplusBytes: 0, reserveBytes, quotaBytes }
  }
}

/** Records the events of snapshots in a simulated cluster, and their generations. */
import type { LogId, SnapshotId } from "@distkv/core"
import type { Coverage } from "../Coverage.ts"

export class SnapshotLedger {
  private readonly coverage: Coverage
  /** The generation of each snapshot, by its last entry: the number of successive installs behind it, plus one. */
  private readonly generations = new Map<string, number>()
  /** Size of the largest snapshot, in bytes. */
  largest = 0

  constructor(coverage: Coverage) {
    this.coverage = coverage
  }

  /** A snapshot was built from a state of this generation. */
  built({ bytes, last }: SnapshotId, generation: number): void {
    const name = nameOf(last)
    this.largest = Math.max(this.largest, bytes)
    this.generations.set(name, Math.max(generation + 1, this.generations.get(name) ?? 0))
  }

  /** A snapshot was installed. Returns the generation of the new state. */
  installed(last: LogId): number {
    const generation = this.generations.get(nameOf(last)) ?? 1
    this.coverage.happened("install")
    if (generation > 1) this.coverage.happened("install of a later generation")
    return generation
  }

  /** An incomplete incoming snapshot was replaced by another one. */
  replaced(): void {
    this.coverage.happened("install given up for another")
  }

  /** A process ended while it was receiving a snapshot. */
  broken(): void {
    this.coverage.happened("install ended with its process")
  }
}

const nameOf = ({ index, term }: LogId): string => `${term}.${index}`

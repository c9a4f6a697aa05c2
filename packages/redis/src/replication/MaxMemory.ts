/**
 * The limit of the keys on one replica: the option `maxMemory`, or else the store's default.
 *
 * That default is in `redis/owner`, so all owners agree on it. The first owner takes it from its container. It never
 * sinks, since that would evict keys. It rises when all voters have the room. A stored record without that field
 * stands for `largestDefaultBytes`.
 */
import { MiB } from "../protocol/Limits.ts"
import {
  type Capacity,
  defaultMaxMemory,
  largestDefaultBytes,
  leastContainerBytes,
  listNeeds
} from "../state/Capacity.ts"
import type { OwnerRecord } from "./Layout.ts"

export interface MemoryOptions {
  readonly maxMemory: number | undefined
  readonly capacity: Capacity
  /** The machine's memory. It only lowers the default, since swap may extend it. */
  readonly machineBytes?: number
}

const inMiB = (bytes: number): string => `${Math.ceil(bytes / MiB)} MiB`

export class MaxMemory {
  /** The default that fits this replica. */
  readonly ownDefault: number
  readonly #options: MemoryOptions
  /** Null until the store has had an owner. */
  #storedDefault: number | null = null
  /** The limit that `takeWarnings` has last looked at. */
  #checkedBytes: number | undefined

  constructor(options: MemoryOptions) {
    this.#options = options
    this.ownDefault = defaultMaxMemory(Math.min(options.capacity.containerBytes, options.machineBytes ?? Infinity))
  }

  /** In bytes. */
  get limit(): number {
    return this.#options.maxMemory ?? this.#storedDefault ?? this.ownDefault
  }

  takeRecord({ defaultMaxMemory: stored = largestDefaultBytes }: OwnerRecord): void {
    this.#storedDefault = stored
  }

  /** The default for the next record. `others` has those that fit the other voters, where they are known. */
  findDefault(others: ReadonlyArray<number | undefined>): number {
    return Math.max(this.#storedDefault ?? this.ownDefault, Math.min(this.ownDefault, ...others.map((one) => one ?? 0)))
  }

  wouldRise(others: ReadonlyArray<number | undefined>): boolean {
    return this.#storedDefault !== null && this.findDefault(others) > this.#storedDefault
  }

  /** Call it regularly. It tells once of a small container, and once of each limit that does not fit. */
  takeWarnings(): Array<string> {
    const [{ capacity }, maxMemory, checked] = [this.#options, this.limit, this.#checkedBytes]
    if (maxMemory === checked) return []
    this.#checkedBytes = maxMemory
    const warnings: Array<string> = []
    if (checked === undefined && capacity.containerBytes < leastContainerBytes) {
      warnings.push(
        `the container has ${inMiB(capacity.containerBytes)} of memory. Under load, Redis' protocol can need more, ` +
          `and the kernel then kills the process: give it at least ${inMiB(leastContainerBytes)}`
      )
    }
    const needs = listNeeds(maxMemory, capacity)
    if (needs.length === 0) return warnings
    return [
      ...warnings,
      `redis.maxMemory is ${inMiB(maxMemory)}, which does not fit, so OOM or eviction will come earlier. ` +
      `That limit needs ${needs.join(", and ")}`
    ]
  }

  /** Explains why this replica has given up its keys after `keyBytes` of them. */
  describeExcess(keyBytes: number, reason: string): string {
    const most = Math.max(this.limit, 2 * keyBytes)
    const needs = listNeeds(most, this.#options.capacity)
    const remedy = needs.length === 0
      ? "Other memory of the service fills the container: raise its limit"
      : `Keys of up to ${inMiB(most)} need ${needs.join(", and ")}`
    return `Redis' keys take at least ${inMiB(keyBytes)}, and cannot be loaded, because ${reason}. ${remedy}`
  }
}

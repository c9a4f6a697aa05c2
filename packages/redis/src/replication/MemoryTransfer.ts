/**
 * Transfers Raft's leadership away from a replica that is short of memory. The keys follow it as usual.
 *
 * Invariant (I210): the target has clearly more room, so nothing moves if all voters are short.
 */
import type { Status } from "@distkv/core"
import { Effect } from "effect"
import { MiB } from "../protocol/Limits.ts"
import { isContainerFull, type Room } from "../state/Capacity.ts"
import type { Health } from "./HealthReports.ts"
import type { Parts } from "./Parts.ts"

/** The pause after a transfer, and after one that has failed. */
const pauseMs = 60_000
const retryMs = 10_000
const timeoutMs = 5000
/** A lower pace of writes counts as a shortage. It is that of a container that is 86 % full. */
const slowBytesPerMs = 4000
/** The keys count as stopped when they have less room to grow, so that they move before a write is refused. */
const leastGrowthBytes = 2 * MiB
/** A busy owner takes up to this much more than a follower, so a smaller difference would move with the keys. */
const ownerBytes = 128 * MiB
const clearFactor = 1.25

type Limits = Pick<Room, "keyBytes" | "bytesPerMs">

export class MemoryTransfer {
  readonly #parts: Parts
  #last: { readonly target: string; readonly until: number } | null = null

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /**
   * Call it regularly, and run the transfer that it may return. `lacksKeys` says that this replica has given them up
   * for lack of memory.
   */
  check(status: Status, owner: string | null, lacksKeys: boolean): Effect.Effect<void> | undefined {
    const { channels, health, nodeId, now, replayer: { stats } } = this.#parts
    // If the target has gone, an election may bring the keys back here, and clients should not wait out the pause.
    if (this.#last !== null && (now() >= this.#last.until || !channels.hasLane(this.#last.target))) this.#last = null
    if (this.#last !== null || (status.role !== "leader" && owner !== nodeId)) return undefined
    const seemsShort = stats !== null && this.#isShort({ keyBytes: stats.roomBytes, bytesPerMs: stats.bytesPerMs })
    const others = status.members.filter(({ id, standing }) => standing === "voter" && id !== nodeId)
    if (!(lacksKeys || seemsShort) || others.length === 0) return undefined
    const own = health.poll(nodeId)
    const candidates = others.flatMap(({ healthy, id }) => {
      const other = health.poll(id)
      if (own === undefined || other?.canOwn !== true || healthy === false || this.#isShort(other)) return []
      return lacksKeys || this.#hasClearlyMore(other, own) ? { id, ...other } : []
    })
    // Such a leader is about to take the keys anyway.
    if (candidates.some(({ id }) => id === status.leader)) return undefined
    const [roomiest] = candidates.sort((a, b) => b.freeBytes - a.freeBytes)
    const target = candidates.find(({ id }) => id === owner) ?? roomiest
    return target && this.#transfer(target.id)
  }

  /** Whether the real memory stops the keys before `maxMemory` does. */
  #stopsKeys({ keyBytes }: Limits): boolean {
    const { maxMemory, replayer } = this.#parts
    return keyBytes < Math.min((replayer.stats?.usedMemory ?? 0) + leastGrowthBytes, maxMemory.limit)
  }

  #isShort(limits: Limits): boolean {
    return this.#stopsKeys(limits) || limits.bytesPerMs < slowBytesPerMs
  }

  /** `other` is not short. */
  #hasClearlyMore(other: Health, own: Health): boolean {
    if (isContainerFull(own)) return true
    if (this.#stopsKeys(own)) return other.keyBytes >= clearFactor * own.keyBytes
    return this.#isShort(own) && other.freeBytes >= own.freeBytes + ownerBytes
  }

  #transfer(target: string): Effect.Effect<void> {
    const { kv, now } = this.#parts
    this.#last = { target, until: now() + pauseMs }
    return Effect.logWarning(
      `this node is short of memory, so it transfers the leadership and the Redis keys to ${target}: give it more memory`
    ).pipe(
      Effect.andThen(kv.transferLeadership(target, { timeout: timeoutMs })),
      Effect.catch(({ message }) => {
        this.#last = { target, until: now() + retryMs }
        return Effect.logWarning(`${target} has not taken the leadership: ${message}`)
      }),
      Effect.asVoid
    )
  }
}

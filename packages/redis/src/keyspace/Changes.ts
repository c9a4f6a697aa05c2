import type { Bytes } from "../protocol/Bytes.ts"
import { deletingKinds, type Effect, writtenKey } from "./Effect.ts"
import { sizeOfEffect } from "./Memory.ts"

/** A key that was written, or without one, a database that was swapped. */
export type Write = readonly [database: number, key?: Bytes]

export interface Flush {
  readonly database: number
  readonly keys: number
}

/** A summary of what the running command, transaction or script has changed. */
export class Changes {
  /** The length of the pending effects before it. */
  readonly pendingBefore: number
  readonly writes: Array<Write> = []
  flushes: Array<Flush> | undefined
  count = 0
  /** Those that load or unload a script. */
  scriptCount = 0
  /** The sum of `sizeOfEffect`. */
  effectBytes = 0
  /** What counts toward the limit of one command. Deleting does not, since it must always be possible. */
  addedBytes = 0

  constructor(pendingBefore: number) {
    this.pendingBefore = pendingBefore
  }

  addFlush(database: number, keys: number): void {
    this.flushes ??= []
    this.flushes.push({ database, keys })
  }

  /** `growth` is the memory that the effect has added. */
  add(database: number, effect: Effect, growth: number): void {
    const kind = effect[0]
    const key = writtenKey(effect)
    const bytes = sizeOfEffect(effect)
    this.count++
    this.effectBytes += bytes
    if (kind === "addScript" || kind === "deleteScript") this.scriptCount++
    if (!deletingKinds.has(kind)) this.addedBytes += Math.max(kind === "swap" ? 0 : growth, bytes)
    if (effect[0] === "swap") this.writes.push([database], [effect[1]])
    if (key === undefined) return
    const written = effect[0] === "rename" ? effect[2] : database
    const last = this.writes.at(-1)
    if (last?.[0] !== written || last[1] !== key) this.writes.push([written, key])
  }
}

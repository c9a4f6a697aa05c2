/** The closed loop of `Callers.ts` for clients that return promises, so that they do not pay for Effect. */
import { encodeIntoCompressedBase64 } from "hdr-histogram-js"
import type { Level } from "../Contender.ts"
import { type CallerResult, formatKey } from "./Callers.ts"
import { histogram, record } from "./Percentiles.ts"
import type { Transfer } from "./Transfers.ts"

export interface PromiseStore {
  readonly set: (key: string, value: Buffer) => Promise<unknown>
  /** A linearizable read. Resolves to null if the key is absent, which counts as an error. */
  readonly get: (key: string) => Promise<unknown>
  /** If it is given, it replaces both. */
  readonly transfer?: Transfer | undefined
}

export const callWithPromises = async (store: PromiseStore, level: Level, ms: number): Promise<CallerResult> => {
  const value = Buffer.alloc(level.valueBytes, 120)
  const keys = Array.from({ length: level.keys }, (_, i) => formatKey(i, level.prefix))
  const micros = histogram()
  const began = performance.now()
  let operations = 0
  let errors = 0
  const call = (index: number): Promise<unknown> => {
    const key = keys[index]!
    if (store.transfer !== undefined) {
      return store.transfer(key, keys[(index + 1 + Math.floor(Math.random() * (level.keys - 1))) % level.keys]!)
    }
    return level.reads > 0 && Math.random() < level.reads ? store.get(key) : store.set(key, value)
  }
  const caller = async () => {
    for (let asked = performance.now(); asked < began + ms;) {
      try {
        if (await call(Math.floor(Math.random() * level.keys)) === null) errors++
        else operations++
      } catch {
        errors++
      }
      const answered = performance.now()
      record(micros, answered - asked)
      asked = answered
    }
  }
  await Promise.all(Array.from({ length: level.clients }, caller))
  const seconds = (performance.now() - began) / 1000
  return { operations, errors, seconds, latencies: encodeIntoCompressedBase64(micros) }
}

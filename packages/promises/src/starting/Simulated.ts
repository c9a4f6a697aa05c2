/** How `open` and `connect` find the simulated store of a program under `explore`. */
import type { DistKv } from "../api/DistKv.ts"

/** A field of `process`, which only such a program sees. Its copy of this package may be another than the test's. */
export const simulatedStoreKey: symbol = Symbol.for("distkv simulated store")

export const openSimulated = (options: unknown): DistKv | undefined =>
  (Reflect.get(process, simulatedStoreKey) as ((options: unknown) => DistKv) | undefined)?.(options)

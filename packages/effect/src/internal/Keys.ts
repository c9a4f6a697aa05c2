/** The parts that the keys of all Layers are made of. */
export { sortable } from "@distkv/core/internal"
export { escape, hash, isHash, segment, unescape } from "@distkv/jobs/internal"

/** The option that keeps a Layer's keys apart from all others. */
export interface PrefixOption {
  /** What all keys of this Layer begin with, such as `"shop/cluster/"`. Each Layer has its own default. */
  readonly prefix?: string | undefined
}

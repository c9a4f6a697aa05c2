/** Decides which values a key may have in the end, if a single client wrote it, one write after the other. */

/** A value, and the revision at which it was written. */
export interface Written {
  readonly value: string
  readonly revision: number
}

export interface KeyHistory {
  /** The last write that was acknowledged. */
  acknowledged: Written | null
  /** The values of the writes that failed with an unknown outcome. All values differ. */
  readonly unknown: Array<string>
}

/**
 * True if the key has its last acknowledged write, or a write with an unknown outcome that took effect after that one.
 * The latter may have been sent long before: a node that was stopped executes the requests in its sockets when it goes
 * on. Its revision tells such a late write from an old value that is left because the acknowledged write was lost.
 */
export const mayBeLast = ({ acknowledged, unknown }: KeyHistory, found: Written | null): boolean => {
  if (found === null) return acknowledged === null
  if (found.value === acknowledged?.value) return found.revision === acknowledged.revision
  return unknown.includes(found.value) && found.revision > (acknowledged?.revision ?? 0)
}

/**
 * Ranges whose rows are not copied. `getRange` gives each key and row an `ArrayBuffer` of its own, which costs more
 * than reading them. This relies on three fields that the `lmdb` package reads from its table during a range.
 */
import type { Rows } from "./Environment.ts"

type Ranges = Pick<Rows, "getRange">

const overrides = {
  decoder: { decode: (bytes: Buffer): Buffer => bytes },
  decoderCopies: true,
  readKey: (bytes: Buffer, from: number, to: number): Buffer => {
    const key = Buffer.allocUnsafe(to - from)
    for (let at = from; at < to; at++) key[at - from] = bytes[at]!
    return key
  }
}

const derived = new WeakMap<Rows, Ranges>()

/** As with `getBinaryFast`, a row is LMDB's own buffer, and valid until the next read of any table. Keys stay valid. */
export const uncopied = (rows: Rows): Ranges => {
  let ranges = derived.get(rows)
  if (ranges === undefined) derived.set(rows, ranges = Object.assign(Object.create(rows) as Rows, overrides))
  return ranges
}

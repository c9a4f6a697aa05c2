/** Bytes and texts without Node's modules, so that recipes also run in a browser. */
import type { Entry } from "../domain/Entry.ts"

const encoder = new TextEncoder()

export const countUtf8Bytes = (text: string): number => encoder.encode(text).length

export const isSameBytes = (a: Uint8Array, b: Uint8Array): boolean => {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

/** Copies the value: a caller may write to it, and the log and the state must not change. */
export const owned = <E extends Entry>(entry: E): E => ({ ...entry, value: new Uint8Array(entry.value) })

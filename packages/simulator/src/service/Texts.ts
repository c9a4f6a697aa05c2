/** Users' values and texts as short lines. */
import { inspect, stripVTControlCharacters, types } from "node:util"

/** One line without control characters, which could forge lines or change the terminal. */
export const toLine = (text: string, maxLength: number): string => {
  const line = stripVTControlCharacters(text.slice(0, 4 * maxLength)).replace(/\s*[\p{Cc}\p{Zl}\p{Zp}]+\s*/gu, " ")
  return line.length > maxLength ? `${line.slice(0, maxLength - 1)}…` : line
}

export const showValue = (value: unknown): string =>
  toLine(inspect(value, { breakLength: Infinity, compact: true, depth: 3 }), 100)

const decoder = new TextDecoder()

/** A value of the store. */
export const showStored = (value: unknown): string => {
  const text = types.isUint8Array(value) ? decoder.decode(value.subarray(0, 200)) : String(value)
  return text === "" ? '""' : toLine(text, 48)
}

export const showSeconds = (ms: number): string => `${Math.round(ms) / 1000} s`

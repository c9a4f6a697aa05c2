/** Users' values and texts as short lines. */
import { inspect, stripVTControlCharacters, types } from "node:util"

/** One line without control characters, which could forge lines or change the terminal. */
export const toLine = (text: string, maxLength: number): string => {
  const line = stripVTControlCharacters(text.slice(0, 4 * maxLength)).replace(/\s*[\p{Cc}\p{Zl}\p{Zp}]+\s*/gu, " ")
  return line.length > maxLength ? `${line.slice(0, maxLength - 1)}…` : line
}

/** The status of a `Response`, of whichever realm or library; undefined for other values. */
export const readStatus = (value: unknown): number | undefined =>
  Object.prototype.toString.call(value) === "[object Response]" ? (value as Response).status : undefined

export const showValue = (value: unknown): string => {
  const status = readStatus(value)
  if (status !== undefined) return `status ${status}`
  return toLine(inspect(value, { breakLength: Infinity, compact: true, depth: 3 }), 100)
}

const decoder = new TextDecoder()
const shownLength = 48
/** The part before a difference that is shown, which usually holds the name of its field. */
const contextLength = 20
const comparedLength = 65_536

export type ShowStored = (key: string, value: unknown) => string

/** Shows values of the store. Of a long one, it shows the part where it differs from its key's previous value. */
export const makeShowStored = (): ShowStored => {
  const previous = new Map<string, { readonly text: string; readonly shown: string }>()
  return (key, value) => {
    const text = types.isUint8Array(value) ? decoder.decode(value.subarray(0, comparedLength)) : String(value)
    const before = previous.get(key)
    if (before?.text === text) return before.shown
    let same = 0
    while (same < text.length && text[same] === before?.text[same]) same++
    const isCut = text.length > shownLength && same > shownLength - contextLength
    const shown = text === "" ? '""' : toLine(isCut ? `…${text.slice(same - contextLength)}` : text, shownLength)
    previous.set(key, { text, shown })
    return shown
  }
}

export const showSeconds = (ms: number): string => `${Math.round(ms) / 1000} s`

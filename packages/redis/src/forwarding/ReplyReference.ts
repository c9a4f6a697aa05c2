/**
 * A reference takes the place of replies that a replica holds, in the journal and at the beginning of an `Output`. It
 * is `@`, with which no reply begins, their size, and the time of their batch, which tells two executions apart. Owners
 * pass stored replies on unread, and only to their run.
 */
import type { Bytes } from "../protocol/Bytes.ts"
import type { Output, Text } from "./Messages.ts"

const mark = "@"
const markCode = mark.charCodeAt(0)
const [sizeDigits, timeDigits] = [10, 16]
const referenceBytes = mark.length + sizeDigits + timeDigits

export const referTo = (replies: Bytes, time: number): Bytes =>
  mark + String(replies.length).padStart(sizeDigits, "0") + time.toFixed(0).padStart(timeDigits, "0")

const cut = (text: Text, start: number, end?: number): Text =>
  typeof text === "string" ? text.slice(start, end) : text.subarray(start, end)

export const findReference = ({ texts: [text] }: Output<Text>): Bytes | undefined =>
  (typeof text === "string" ? text.charCodeAt(0) : text[0]) === markCode
    ? String(cut(text, 0, referenceBytes))
    : undefined

/** The size of the replies to which an output refers, or 0. */
export const measureReferred = (output: Output<Text>): number =>
  Number(findReference(output)?.slice(mark.length, -timeDigits) ?? 0)

/** What follows the reference. */
export const skipReference = (output: Output<Text>): Output<Text> => ({
  ...output,
  texts: [cut(output.texts[0], referenceBytes)],
  published: output.published?.map(([at, first, count]) => [at - referenceBytes, first, count])
})

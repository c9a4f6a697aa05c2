/**
 * A reference takes the place of replies that a replica holds, in the journal and at the beginning of an `Output`. It is
 * `@` and their size in ten digits. No reply begins like that. Owners pass stored replies on unread, and only to the run
 * for which they were stored, so an owner of 0.6.0 does the right thing with a reference too.
 */
import type { Bytes } from "../protocol/Bytes.ts"
import type { Output, Text } from "./Messages.ts"

const mark = "@"
const markCode = mark.charCodeAt(0)
const referenceBytes = 11

export const referTo = (replies: Bytes): Bytes => mark + String(replies.length).padStart(referenceBytes - 1, "0")

const cut = (text: Text, start: number, end?: number): Text =>
  typeof text === "string" ? text.slice(start, end) : text.subarray(start, end)

/** The size of the replies to which an output refers, or 0. */
export const measureReferred = ({ texts: [text] }: Output<Text>): number =>
  (typeof text === "string" ? text.charCodeAt(0) : text[0]) === markCode
    ? Number(String(cut(text, 1, referenceBytes)))
    : 0

/** What follows the reference. */
export const skipReference = (output: Output<Text>): Output<Text> => ({
  ...output,
  texts: [cut(output.texts[0], referenceBytes)],
  published: output.published?.map(([at, first, count]) => [at - referenceBytes, first, count])
})

import type { Bytes } from "./Bytes.ts"
import { formatSize, LimitExceeded, maxLineBytes, maxReplyBytes } from "./Limits.ts"
import { formatDouble } from "./Numbers.ts"

export type Protocol = 2 | 3

/** What a command answers, in the types of RESP 3. A string is a bulk string, and a number is a safe integer. */
export type Reply = Bytes | number | bigint | boolean | null | Array<Reply> | ReplyError | TaggedReply

export type TaggedReply =
  | { readonly kind: "status" | "verbatim" | "bigNumber" | "encoded"; readonly text: Bytes }
  | { readonly kind: "double"; readonly value: number }
  | { readonly kind: "map" | "set" | "push" | "several"; readonly items: ReadonlyArray<Reply> }
  | { readonly kind: "nullArray" }

/** An error for the client, which commands throw. Its message begins with a code, such as `ERR`. */
export class ReplyError extends Error {
  readonly kind = "error"
}

export const fail = (problem: string): never => {
  throw new ReplyError(`ERR ${problem}`)
}

export const status = (text: Bytes): Reply => ({ kind: "status", text })
export const verbatim = (text: Bytes): Reply => ({ kind: "verbatim", text })
export const double = (value: number): Reply => ({ kind: "double", value })
/** Keys and values alternate. */
export const map = (items: ReadonlyArray<Reply>): Reply => ({ kind: "map", items })
export const record = (fields: Record<string, Reply>): Reply => map(Object.entries(fields).flat())
export const set = (items: ReadonlyArray<Reply>): Reply => ({ kind: "set", items })
export const push = (items: ReadonlyArray<Reply>): Reply => ({ kind: "push", items })
/** Replies that follow each other, as `SUBSCRIBE` gives one for each channel. */
export const several = (items: ReadonlyArray<Reply>): Reply => ({ kind: "several", items })
/** Pairs, such as members with their scores, are nested only in RESP 3. */
export const pairs = (items: Array<[Reply, Reply]>, protocol: Protocol): Reply => protocol === 3 ? items : items.flat()

export const ok: Reply = status("OK")
export const nullArray: Reply = { kind: "nullArray" }

const encodeBulk = (bytes: Bytes): Bytes => `$${bytes.length}\r\n${bytes}\r\n`

export const toOneLine = (text: Bytes): Bytes => text.slice(0, maxLineBytes).replace(/[\r\n]/g, " ")

const encodeLine = (type: string, text: Bytes): Bytes => `${type}${toOneLine(text)}\r\n`

export const checkReplySize = (bytes: number, maxBytes: number = maxReplyBytes): void => {
  if (bytes > maxBytes) throw new LimitExceeded(`The reply is too large: the limit is ${formatSize(maxBytes)}`)
}

const encodeItems = (head: Bytes, items: ReadonlyArray<Reply>, protocol: Protocol, maxBytes: number): Bytes => {
  const parts = [head]
  let bytes = 0
  for (const item of items) {
    const part = encodeReply(item, protocol, maxBytes)
    checkReplySize(bytes += part.length, maxBytes)
    parts.push(part)
  }
  return parts.join("")
}

/** An array whose items are encoded as soon as they are made, so that too many of them cannot fill the memory. */
export const encodedArray = <Item>(
  items: ReadonlyArray<Item>,
  client: { readonly protocol: Protocol; readonly maxReplyBytes: number },
  toReply: (item: Item) => Reply
): Reply => {
  let text = `*${items.length}\r\n`
  for (const item of items) {
    const part = encodeReply(toReply(item), client.protocol, client.maxReplyBytes)
    checkReplySize(text.length + part.length, client.maxReplyBytes)
    text += part
  }
  return { kind: "encoded", text }
}

/**
 * An array of strings is also the encoding of a request. `maxBytes` limits only collections, so that a value which was
 * stored under a larger limit can still be read.
 */
export const encodeReply = (reply: Reply, protocol: Protocol, maxBytes: number = maxReplyBytes): Bytes => {
  const resp3 = protocol === 3
  if (reply === ok) return "+OK\r\n"
  if (typeof reply === "string") return encodeBulk(reply)
  if (typeof reply === "boolean") return resp3 ? `#${reply ? "t" : "f"}\r\n` : `:${Number(reply)}\r\n`
  if (typeof reply !== "object") return `:${reply}\r\n`
  if (reply === null) return resp3 ? "_\r\n" : "$-1\r\n"
  if (Array.isArray(reply)) return encodeItems(`*${reply.length}\r\n`, reply, protocol, maxBytes)
  switch (reply.kind) {
    case "status":
      return encodeLine("+", reply.text)
    case "error":
      return encodeLine("-", reply.message)
    case "nullArray":
      return resp3 ? "_\r\n" : "*-1\r\n"
    case "double":
      return resp3 ? `,${formatDouble(reply.value)}\r\n` : encodeBulk(formatDouble(reply.value))
    case "bigNumber":
      return resp3 ? encodeLine("(", reply.text) : encodeBulk(reply.text)
    case "verbatim":
      return resp3 ? `=${reply.text.length + 4}\r\ntxt:${reply.text}\r\n` : encodeBulk(reply.text)
    case "map":
      return encodeItems(
        resp3 ? `%${reply.items.length / 2}\r\n` : `*${reply.items.length}\r\n`,
        reply.items,
        protocol,
        maxBytes
      )
    case "set":
      return encodeItems(`${resp3 ? "~" : "*"}${reply.items.length}\r\n`, reply.items, protocol, maxBytes)
    case "push":
      return encodeItems(`${resp3 ? ">" : "*"}${reply.items.length}\r\n`, reply.items, protocol, maxBytes)
    case "encoded":
      return reply.text
    case "several":
      return encodeItems("", reply.items, protocol, maxBytes)
  }
}

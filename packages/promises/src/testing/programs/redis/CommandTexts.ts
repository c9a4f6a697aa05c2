/** Redis commands and their replies, in the words of a story. */
import { mayWrite, type Reply } from "@distkv/redis/internal/testing"
import { showValue, toLine, type Traits } from "@distkv/simulator/internal/explore"
import { createHash } from "node:crypto"

export interface Command {
  /** In capitals. A script is an `EVAL` however it is sent, since that depends on the age of its connection. */
  readonly name: string
  /** Its first key. */
  readonly subject: string
  readonly text: string
  readonly traits: Traits
}

const showBytes = (bytes: string): string => Buffer.from(bytes.slice(0, 200), "latin1").toString()

const showWords = (words: ReadonlyArray<string>): string =>
  words.slice(0, 12).map((word) => word === "" ? '""' : toLine(showBytes(word), 40)).join(" ")

/** A script is named by the start of its SHA-1, and its first key. */
const describeScript = (name: string, [script = "", count = "", key = ""]: ReadonlyArray<string>): Command => {
  const sha = name.startsWith("EVALSHA") ? script : createHash("sha1").update(script, "latin1").digest("hex")
  const pattern = sha.slice(0, 7).toLowerCase()
  const keys = Number(count) > 0 ? ` ${showWords([key])}${Number(count) > 1 ? " …" : ""}` : ""
  const traits = { isWrite: !name.endsWith("_RO"), pattern }
  return { name: "EVAL", subject: key, text: `EVAL #${pattern}${keys}`, traits }
}

export const describeCommand = (request: ReadonlyArray<string>): Command => {
  const [first = "", ...args] = request
  const name = first.toUpperCase()
  if (/^EVAL(SHA)?(_RO)?$/.test(name)) return describeScript(name, args)
  const traits = { isWrite: mayWrite([first, ...args]) }
  return { name, subject: args[0] ?? "", text: showWords([name, ...args]), traits }
}

/** The commands between `MULTI` and `EXEC` are one line, with the moments of `EXEC`. */
export const describeTransaction = (queued: ReadonlyArray<Command>): Command => ({
  name: "EXEC",
  subject: queued[0]?.subject ?? "",
  text: `MULTI: ${queued.map(({ text }) => text).join(", ")}`,
  traits: { isWrite: queued.some(({ traits }) => traits.isWrite) }
})

/** The items of an array, or of a collection of RESP 3. */
export const listItems = (reply: Reply): ReadonlyArray<Reply> | undefined =>
  Array.isArray(reply)
    ? reply
    : typeof reply === "object" && reply !== null && "items" in reply
    ? reply.items
    : undefined

const toValue = (reply: Reply): unknown => {
  if (typeof reply === "string") return showBytes(reply)
  if (typeof reply !== "object" || reply === null) return reply
  if ("message" in reply) return reply.message
  if ("text" in reply) return showBytes(reply.text)
  return "value" in reply ? reply.value : listItems(reply)?.slice(0, 20).map(toValue) ?? null
}

export const isError = (reply: Reply): boolean => typeof reply === "object" && reply !== null && "message" in reply

export const showReply = (reply: Reply): string => {
  const value = toValue(reply)
  if (value === null) return "nothing"
  return typeof value === "string" && typeof reply !== "string" ? toLine(value, 100) : showValue(value)
}

/** These answer with nothing or 0 if they have changed nothing. */
const conditional = /^(DEL|UNLINK|SET|[HM]?SETNX|\w*POP\w*|B?LMOVE|[LSZ]REM\w*|(GET|H|X)DEL|SADD|XREADGROUP|EXEC)$/

export const hasChangedNothing = ({ name }: Command, reply: Reply): boolean =>
  conditional.test(name) && (toValue(reply) === null || reply === 0 || listItems(reply)?.length === 0)

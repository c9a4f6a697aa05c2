/** The parts of a txn. */
import type { Message } from "./Caller.ts"

export const put = (key: string, value = "", more: Message = {}): Message => ({ request_put: { key, value, ...more } })

export const get = (key: string, more: Message = {}): Message => ({ request_range: { key, ...more } })

export const remove = (key: string, more: Message = {}): Message => ({ request_delete_range: { key, ...more } })

export const nest = (txn: Message): Message => ({ request_txn: txn })

/** A txn without guards. */
export const run = (...success: ReadonlyArray<Message>): Message => ({ success })

/** In the order of their numbers. */
const targets = ["version", "create_revision", "mod_revision", "value", "lease"] as const
const relations = ["=", ">", "<", "!="] as const

export const guard = (
  key: string,
  target: typeof targets[number],
  relation: typeof relations[number],
  operand: number | string,
  more: Message = {}
): Message => ({
  key,
  target: targets.indexOf(target),
  result: relations.indexOf(relation),
  [target]: operand,
  ...more
})

/** Messages as JSON with binary data. */

/** Bytes become a text that begins with this and `b`. A text that begins with it anyway gets this and `t` in front. */
const mark = "\0"

function markBytes(this: Record<string, unknown>, name: string, value: unknown): unknown {
  if (typeof value === "string") return value.startsWith(mark) ? `${mark}t${value}` : value
  // `value` is the result of `toJSON`, which a Buffer has.
  const given = this[name]
  const isBuffer = Object.prototype.toString.call(given) === "[object ArrayBuffer]"
  const view = isBuffer ? new Uint8Array(given as ArrayBuffer) : given
  if (!ArrayBuffer.isView(view)) return value
  return `${mark}b${Buffer.from(view.buffer, view.byteOffset, view.byteLength).toString("base64")}`
}

const restoreBytes = (_: string, value: unknown): unknown => {
  if (typeof value !== "string" || !value.startsWith(mark)) return value
  return value[1] === "b" ? Buffer.from(value.slice(2), "base64") : value.slice(2)
}

/** The fields that the adapter reads. Socket.IO defines the others. */
export interface Message {
  readonly type: number
  readonly nsp?: string
  readonly uid?: string
  readonly data?: object
  /** The `uid` for which a response is meant. */
  readonly to?: string
}

/** The numbers of Socket.IO's `MessageType`. */
export const messageType = { greeting: 1, heartbeat: 2, broadcast: 3, join: 4, leave: 5, disconnect: 6 } as const

export const encodeMessage = (message: Message): string => JSON.stringify(message, markBytes)

/** Reads a single message, or a batch, which is an array. A reviver is slow, so only a text with a mark gets one. */
export const decodeMessages = (text: string): ReadonlyArray<Message> =>
  [JSON.parse(text, text.includes("\\u0000") ? restoreBytes : undefined)].flat()

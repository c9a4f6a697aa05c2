/**
 * The body of a Call frame, which also opens a stream.
 *
 *     name u8 (its place in `requestNames`), flags u8, timeout in milliseconds u32
 *     flag 1: session f64, sequence f64
 *     flag 2: traceparent text
 *     flag 4: the other options, as an object (Values.ts)
 *     get, delete: key text
 *     set:         key text, the value up to the end of the frame
 *     others:      the arguments, as an array (Values.ts)
 */
import type { EntriesOptions, IdempotencyKey, WatchOptions, WatchRange } from "@distkv/core/internal/contract"
import { Predicate } from "effect"
import type { Call } from "../calls/Call.ts"
import type { Attempt } from "../calls/Link.ts"
import { callRows } from "../calls/Rows.ts"
import type { FrameReader } from "./FrameReader.ts"
import { MalformedFrame } from "./Frames.ts"
import type { FrameWriter } from "./FrameWriter.ts"
import { type Budget, readValue, writeFields, writeValue } from "./Values.ts"

export type StreamRequest =
  | { readonly name: "watch"; readonly args: readonly [WatchRange]; readonly options: WatchOptions | undefined }
  | { readonly name: "entries"; readonly args: readonly []; readonly options: EntriesOptions | undefined }
  | { readonly name: "snapshot"; readonly args: readonly []; readonly options: undefined }

export type FrameRequest = Call | StreamRequest
export type RequestName = FrameRequest["name"]

const rows = { ...callRows, watch: { code: 25 }, entries: { code: 26 }, snapshot: { code: 27 } }

/** Each name is at the place of its code. */
export const requestNames: ReadonlyArray<RequestName> = (Object.keys(rows) as Array<RequestName>)
  .sort((a, b) => rows[a].code - rows[b].code)

const Flag = { Numbered: 1, Traced: 2, Options: 4 } as const

export type CallHead = Pick<Attempt, "timeoutMs" | "idempotencyKey" | "traceparent">

const isInHead = (name: string): boolean => name === "timeout" || name === "idempotencyKey"

const needsOptions = (options: object | undefined): options is object => {
  for (const name in options) if (!isInHead(name)) return true
  return false
}

/** Nearly all writes of a connection name the same session, so its conversion is kept. */
export class SessionCache {
  #text = "0"
  #number = 0

  toNumber(text: string): number {
    if (text !== this.#text) this.#number = Number(this.#text = text)
    return this.#number
  }

  toText(number: number): string {
    if (number !== this.#number) this.#text = String(this.#number = number)
    return this.#text
  }
}

export const writeCall = (out: FrameWriter, request: FrameRequest, head: CallHead, sessions: SessionCache): void => {
  const { idempotencyKey, timeoutMs, traceparent } = head
  const { options } = request
  const hasOptions = needsOptions(options)
  out.u8(rows[request.name].code)
  out.u8(
    (idempotencyKey === undefined ? 0 : Flag.Numbered) | (traceparent === undefined ? 0 : Flag.Traced) |
      (hasOptions ? Flag.Options : 0)
  )
  out.u32(Math.ceil(timeoutMs))
  if (idempotencyKey !== undefined) {
    out.f64(sessions.toNumber(idempotencyKey.session))
    out.f64(Number(idempotencyKey.sequence))
  }
  if (traceparent !== undefined) out.text(traceparent)
  if (hasOptions) writeFields(out, options, isInHead)
  if (request.name === "get" || request.name === "delete") return out.text(request.args[0])
  if (request.name !== "set") return writeValue(out, request.args)
  const value = request.args[1]
  out.text(request.args[0])
  if (typeof value === "string") out.utf8(value)
  else out.raw(value)
}

export interface ReceivedOptions {
  timeout?: number
  idempotencyKey?: IdempotencyKey
}

/** A call as it has arrived. Its arguments and options can be anything. */
export interface ReceivedCall {
  readonly name: RequestName
  readonly args: ReadonlyArray<unknown>
  /** With the timeout and the idempotency key. */
  readonly options: ReceivedOptions
  readonly hasOtherOptions: boolean
  readonly traceparent: string | undefined
  /** The memory that it takes, roughly, in bytes. */
  readonly weight: number
}

const valueWeight = 64

/** A txn has up to 3,000 guards and operations, so it may have this many times the values of other calls. */
const txnValuesFactor = 4

const readArguments = (frame: FrameReader, name: RequestName, budget: Budget): ReadonlyArray<unknown> => {
  if (name === "set") return [frame.text(), frame.copy(frame.left)]
  const args = name === "get" || name === "delete" ? [frame.text()] : readValue(frame, budget)
  if (!Array.isArray(args) || frame.left > 0) throw new MalformedFrame("the arguments of a call must be one array")
  return args
}

const readOptions = (frame: FrameReader, timeout: number, budget: Budget): ReceivedOptions => {
  const options = readValue(frame, budget)
  if (!Predicate.isObject(options) || "idempotencyKey" in options) {
    throw new MalformedFrame("the options of a call must be an object, without an idempotency key")
  }
  options["timeout"] = timeout
  return options
}

export const readCall = (frame: FrameReader, sessions: SessionCache, maxValues: number): ReceivedCall => {
  const size = frame.left
  const name = frame.oneOf(requestNames)
  const flags = frame.u8()
  if (flags > (Flag.Numbered | Flag.Traced | Flag.Options)) throw new MalformedFrame("a call has an unknown flag")
  const timeout = frame.u32()
  const idempotencyKey = (flags & Flag.Numbered) === 0
    ? undefined
    : { session: sessions.toText(frame.f64()), sequence: frame.f64() }
  const traceparent = (flags & Flag.Traced) === 0 ? undefined : frame.text()
  const hasOtherOptions = (flags & Flag.Options) !== 0
  const budget = {
    most: name === "txn" ? txnValuesFactor * maxValues : maxValues,
    used: 0,
    allowsBytes: name === "setMany"
  }
  const options: ReceivedOptions = hasOtherOptions ? readOptions(frame, timeout, budget) : { timeout }
  if (idempotencyKey !== undefined) options.idempotencyKey = idempotencyKey
  const args = readArguments(frame, name, budget)
  return { name, args, options, hasOtherOptions, traceparent, weight: size + valueWeight * budget.used }
}

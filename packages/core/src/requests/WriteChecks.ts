/** Checks the arguments of writes, and turns them into commands. */
import type { DeleteOptions, DeleteRangeOptions, LeaseOption, SetOptions } from "../DistKv.ts"
import { InvalidRequest } from "../DistKvError.ts"
import { captureText } from "../domain/calls/Capture.ts"
import { isByteArray, toOwnRealm } from "../domain/calls/Realms.ts"
import { type Command, type KeyRange, maxDeleteRange, maxWideTxnOperations } from "../domain/Command.ts"
import type { Key } from "../domain/Entry.ts"
import type { Revision } from "../domain/Position.ts"
import { attachNames, checkSetAttachment, isAttaching } from "./AttachChecks.ts"
import {
  callNames,
  checkBound,
  type Checked,
  checkFlag,
  checkRevision,
  describeType,
  invalid,
  isObject,
  keyOf,
  refuseText,
  writeNames
} from "./Checks.ts"

export const writeOptions = {
  call: new Set<string>(callNames),
  write: new Set<string>(writeNames),
  set: new Set<string>(
    [...writeNames, ...attachNames, "ifRevision", "previous", "keepValue"] satisfies ReadonlyArray<
      keyof (SetOptions & LeaseOption)
    >
  ),
  delete: new Set<string>([...writeNames, "ifRevision", "previous"] satisfies ReadonlyArray<keyof DeleteOptions>),
  deleteRange: new Set<string>(
    [...writeNames, "prefix", "from", "to", "all", "limit"] satisfies ReadonlyArray<keyof DeleteRangeOptions>
  )
}

const encoder = new TextEncoder()

const refuseValue = (given: unknown): InvalidRequest => {
  const type = describeType(given)
  const isJson = ["an object", "an array", "a number", "a boolean"].includes(type)
  const remedy = isJson ? ": to store JSON, use a collection, or JSON.stringify" : ""
  return invalid(`a value must be a Uint8Array or a string, but is ${type}${remedy}`)
}

export const checkValue = (value: Uint8Array | string, maxBytes: number): Checked<Uint8Array> => {
  // Encoding would replace half a surrogate pair by U+FFFD, and so store a different value.
  if (typeof value === "string" && !value.isWellFormed()) return invalid("a text value must be a well-formed string")
  const given = typeof value === "string" ? encoder.encode(value) : value
  if (!isByteArray(given)) return refuseValue(given)
  const bytes = toOwnRealm(given)
  return bytes.length <= maxBytes
    ? bytes
    : new InvalidRequest({
      message: `the value has ${bytes.length} bytes, and the limit is ${maxBytes}`,
      tooLarge: true
    })
}

/** The same for a value that goes into a command, and never back to a caller. */
export const checkWrittenValue = (value: Uint8Array | string, maxBytes: number): Checked<Uint8Array> =>
  checkValue(typeof value === "string" && value.isWellFormed() ? captureText(value) : value, maxBytes)

/** A revision that is undefined often belongs to an entry that was missing, and must not mean "no condition". */
export const checkIfRevision = (
  options: Pick<SetOptions, "ifRevision"> | undefined,
  least: number
): Checked<Revision | null> =>
  isObject(options) && "ifRevision" in options && options.ifRevision === undefined
    ? invalid(
      "ifRevision is undefined. For a set that needs the key to be absent pass 0; for no condition, leave it out"
    )
    : checkRevision("ifRevision", options?.ifRevision, least)

export const setCommand = (
  key: string,
  value: Uint8Array | string,
  options: (SetOptions & LeaseOption) | undefined,
  maxBytes: number
): Checked<Command> => {
  const checkedKey = keyOf(key)
  if (typeof checkedKey !== "string") return checkedKey
  const bytes = checkWrittenValue(value, maxBytes)
  if (bytes instanceof InvalidRequest) return bytes
  const ifRevision = checkIfRevision(options, 0)
  if (ifRevision instanceof InvalidRequest) return ifRevision
  const previous = checkFlag("previous", options?.previous)
  if (typeof previous !== "boolean") return previous
  const put = { _tag: "Put", key: checkedKey, value: bytes, ifRevision, previous, leaseId: null } as const
  if (!isAttaching(options)) return put
  const attached = checkSetAttachment(options!, bytes)
  return attached instanceof InvalidRequest ? attached : { ...put, ...attached }
}

export const checkSetMany = (
  entries: ReadonlyArray<readonly [string, Uint8Array | string]>,
  maxBytes: number
): Checked<Command> => {
  // Unlike `every`, `findIndex` also looks at holes.
  if (!Array.isArray(entries) || entries.findIndex((entry) => !Array.isArray(entry) || entry.length !== 2) >= 0) {
    return invalid("entries must be an array of [key, value] pairs")
  }
  if (entries.length > maxWideTxnOperations) {
    return invalid(`one call sets at most ${maxWideTxnOperations} keys, not ${entries.length}`)
  }
  const puts: Array<{ readonly key: Key; readonly value: Uint8Array }> = []
  const seen = new Set<string>()
  for (const [key, value] of entries) {
    const checkedKey = keyOf(key)
    if (typeof checkedKey !== "string") return checkedKey
    if (seen.has(key)) return invalid(`one call cannot set the same key twice: ${JSON.stringify(key)}`)
    seen.add(key)
    const bytes = checkWrittenValue(value, maxBytes)
    if (bytes instanceof InvalidRequest) return bytes
    puts.push({ key: checkedKey, value: bytes })
  }
  return { _tag: "Txn", puts }
}

export const deleteCommand = (key: string, options: DeleteOptions | undefined): Checked<Command> => {
  const checkedKey = keyOf(key)
  if (typeof checkedKey !== "string") return checkedKey
  const ifRevision = checkIfRevision(options, 1)
  if (ifRevision instanceof InvalidRequest) return ifRevision
  const previous = checkFlag("previous", options?.previous)
  if (typeof previous !== "boolean") return previous
  return { _tag: "Delete", key: checkedKey, ifRevision, ...(previous && { previous }) }
}

export const compactCommand = (revision: number): Checked<Command> => {
  const checked = checkRevision("revision", revision, 0)
  if (checked === null) return invalid("a revision is needed")
  return checked instanceof InvalidRequest ? checked : { _tag: "Compact", revision: checked }
}

const needsOneRange = "a range delete needs exactly one of: a prefix, from and to, all"

export const deleteRangeCommand = (options: DeleteRangeOptions): Checked<Command> => {
  if (!isObject(options)) return invalid(needsOneRange)
  const given = [
    options.prefix !== undefined,
    options.from !== undefined || options.to !== undefined,
    options.all !== undefined
  ].filter(Boolean).length
  if (given !== 1) return invalid(needsOneRange)
  const range = checkRange(options)
  if (range instanceof InvalidRequest) return range
  const { limit } = options
  if (limit === undefined) return { _tag: "DeleteRange", range }
  return Number.isInteger(limit) && limit >= 1 && limit <= maxDeleteRange
    ? { _tag: "DeleteRange", range, limit }
    : invalid(`limit must be a whole number from 1 to ${maxDeleteRange}`)
}

const checkRange = (options: DeleteRangeOptions): Checked<KeyRange> => {
  if (options.all !== undefined) return options.all === true ? { _tag: "All" } : invalid("all must be true")
  if (options.prefix !== undefined) {
    const prefix = keyOf(options.prefix)
    return typeof prefix === "string"
      ? { _tag: "Prefix", prefix }
      : refuseText("prefix", options.prefix, "prefix must be a well-formed string of 1 to 1024 UTF-8 bytes")
  }
  const from = checkBound("from", options.from)
  if (from instanceof InvalidRequest) return from
  const to = checkBound("to", options.to)
  if (to instanceof InvalidRequest) return to
  return { _tag: "Between", from, to }
}

/** The operations of a txn, checked as etcd checks them. A lone put or delete is one such step. */
import { keyRule } from "@distkv/core/internal"
import { beyondLimit, type Status, statuses } from "../../calls/Status.ts"
import type { Int64, Received } from "../../wire/MessageTypes.ts"
import { decodeKey, type Selection, selectKeys } from "../Keys.ts"
import type { Query } from "../ranges/Query.ts"

export interface PutStep {
  readonly _tag: "Put"
  readonly keys: { readonly key: string }
  readonly value: Uint8Array
  readonly previous: boolean
  /** The options of core's `set`, if the put has any of them. Null if no lease can have the id that it names. */
  readonly attachment: Attachment | undefined | null
}

interface Attachment {
  readonly lease: number | undefined
  readonly keepLease: true | undefined
  readonly keepValue: true | undefined
}

export interface DeleteStep {
  readonly _tag: "Delete"
  readonly keys: Selection | null
  readonly previous: boolean
}

export interface RangeStep {
  readonly _tag: "Range"
  readonly keys: Selection | null
  readonly query: Query
  readonly serializable: boolean
}

export type Step = PutStep | DeleteStep | RangeStep

const invalidKey = beyondLimit(`${keyRule}; encode other keys, for example in hexadecimal`)

const parseAttachment = (lease: Int64, keepLease: boolean, keepValue: boolean): PutStep["attachment"] => {
  if (lease === 0 && !keepLease && !keepValue) return undefined
  if (typeof lease === "bigint" || lease < 0) return null
  return {
    lease: lease === 0 ? undefined : lease,
    keepLease: keepLease || undefined,
    keepValue: keepValue || undefined
  }
}

export const parsePut = (request: Received<"PutRequest">, maxValueBytes: number): PutStep | Status => {
  const { ignore_lease, ignore_value, lease, value } = request
  if (request.key.length === 0) return statuses.emptyKey
  if (ignore_value && value.length > 0) return statuses.valueProvided
  if (ignore_lease && lease !== 0) return statuses.leaseProvided
  if (value.length > maxValueBytes || request.key.length > maxValueBytes + 1024) return statuses.tooLarge
  const key = decodeKey(request.key)
  if (key === null) return invalidKey
  const attachment = parseAttachment(lease, ignore_lease, ignore_value)
  return { _tag: "Put", keys: { key }, value, previous: request.prev_kv, attachment }
}

export const parseDelete = ({ key, prev_kv, range_end }: Received<"DeleteRangeRequest">): DeleteStep | Status =>
  key.length === 0 ? statuses.emptyKey : { _tag: "Delete", keys: selectKeys(key, range_end), previous: prev_kv }

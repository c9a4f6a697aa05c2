/** Short forms of KV's requests and responses. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import type { Client, Message } from "../Etcd.ts"

type Bytes = string | Uint8Array

export const get = (key: Bytes, options: Message = {}): Message => ({ request_range: { key, ...options } })
export const put = (key: Bytes, value: Bytes = "v", options: Message = {}): Message => ({
  request_put: { key, value, ...options }
})
export const del = (key: Bytes, options: Message = {}): Message => ({ request_delete_range: { key, ...options } })
export const txn = (
  compare: ReadonlyArray<Message>,
  success: ReadonlyArray<Message>,
  failure: ReadonlyArray<Message> = []
): Message => ({
  request_txn: { compare, success, failure }
})

/** Deletes of nothing that take more operations than the store's txn has, if it must return their entries. */
export const idleDeletes: ReadonlyArray<Message> = Array.from(
  { length: 65 },
  () => del("0", { range_end: "1", prev_kv: true })
)

const targets = ["version", "create_revision", "mod_revision", "value", "lease"] as const
const results = ["=", ">", "<", "!="] as const

export const compare = (
  key: Bytes,
  target: typeof targets[number],
  result: typeof results[number],
  operand: unknown,
  range_end?: Bytes
): Message => ({ key, range_end, target: targets.indexOf(target), result: results.indexOf(result), [target]: operand })

const methods: Readonly<Record<string, string>> = {
  request_range: "KV.Range",
  request_put: "KV.Put",
  request_delete_range: "KV.DeleteRange",
  request_txn: "KV.Txn",
  compact: "KV.Compact"
}

/** Sends an operation as a call of its own. */
export const send = ({ call }: Client, operation: Message): ReturnType<Client["call"]> => {
  const [name, request] = Object.entries(operation)[0]!
  return call(methods[name]!, request)
}

const describeEntry = ({ create_revision, key, lease, mod_revision, value, version }: Message): string =>
  `${key}=${value} c${create_revision} m${mod_revision} v${version}${lease === 0 ? "" : ` l${lease}`}`

/** Like `r7 [a=1 c2 m3 v2] more count 4`. A txn has its branch and its responses in braces. */
export const describeResponse = (response: Message): string => {
  const { count, deleted, header, kvs, more, prev_kv, prev_kvs, responses, succeeded } = response
  const entries: ReadonlyArray<Message> = kvs ?? prev_kvs ?? (prev_kv ? [prev_kv] : [])
  const nested = (responses as ReadonlyArray<Message> | undefined)?.map((one) =>
    describeResponse(one.response_range ?? one.response_put ?? one.response_delete_range ?? one.response_txn)
  )
  return [
    `r${header.revision}`,
    entries.length > 0 && `[${entries.map(describeEntry).join(", ")}]`,
    more && "more",
    count > 0 && `count ${count}`,
    deleted > 0 && `deleted ${deleted}`,
    nested && `${succeeded ? "then" : "else"} {${nested.join("; ")}}`
  ].filter(Boolean).join(" ")
}

/** The response in short, or the code and text of the error. */
export const ask = (client: Client, operation: Message): Effect.Effect<string> =>
  Effect.match(send(client, operation), {
    onSuccess: describeResponse,
    onFailure: ({ code, details }) => `${code} ${details}`
  })

/** Sends the operations in turn, and compares the short form of each answer. */
export const expectAnswers = (
  client: Client,
  rows: ReadonlyArray<readonly [operation: Message, expected: string]>
): Effect.Effect<void> =>
  Effect.forEach(
    rows,
    ([operation, expected], row) =>
      Effect.map(ask(client, operation), (actual) => assert.strictEqual(actual, expected, `row ${row}\n`)),
    { discard: true }
  )

export const errors = {
  emptyKey: "3 etcdserver: key is not provided",
  keyNotFound: "3 etcdserver: key not found",
  duplicate: "3 etcdserver: duplicate key given in txn request",
  tooMany: "3 etcdserver: too many operations in txn request",
  tooLarge: "3 etcdserver: request is too large",
  noLease: "5 etcdserver: requested lease not found",
  denied: "7 etcdserver: permission denied",
  compacted: "11 etcdserver: mvcc: required revision has been compacted",
  future: "11 etcdserver: mvcc: required revision is a future revision"
} as const

/**
 * The records of the three formats. Each record is told by its fields, so `jq` may filter, sort or regroup them.
 *
 *     distkv list --json     {"key":"a","value":"MQ==","modRevision":"2","lease":null,"ttl":null,…}
 *     consul kv export       [{"key":"a","flags":0,"value":"MQ=="},…]
 *     etcdctl get -w json    {"header":{…},"kvs":[{"key":"YQ==","mod_revision":2,"value":"MQ==",…},…],…}
 */
import { fromBase64 } from "@distkv/client/internal"
import { isKey, maxTtlMs } from "@distkv/core"
import { keyRule } from "@distkv/core/internal"
import { isUtf8 } from "node:buffer"
import { describePlace, Flaw, type SplitObject } from "./Splitter.ts"

export interface ImportRecord extends Omit<SplitObject, "fields"> {
  readonly format: "distkv" | "consul" | "etcd"
  readonly key: string
  readonly value: Uint8Array
  readonly isLeased: boolean
  /** The milliseconds that were left of its TTL; null without one. */
  readonly leftMs: number | null
  /** Consul keeps a number beside each value, for which distkv has no place. */
  readonly hasFlags: boolean
  /** True if it was in a namespace or partition of Consul other than the default one, which its key does not show. */
  readonly hasNamespace: boolean
}

/** The flags with which Consul marks the keys of its locks and semaphores. Its exports lack their sessions. */
const consulLockFlags: ReadonlyArray<unknown> = ["3304740253564472344", "16210313421097356768"].map(Number)

const refuse = (object: SplitObject, reason: string): never => {
  throw new Flaw(describePlace(object), reason)
}

const readBase64 = (object: SplitObject, name: "key" | "value"): Uint8Array => {
  const text = object.fields[name]
  return (typeof text === "string" ? fromBase64(text) : null) ?? refuse(object, `the ${name} must be text in base64`)
}

const checkKey = (object: SplitObject, key: unknown): string =>
  typeof key === "string" && isKey(key) ? key : refuse(object, keyRule)

/** An entry that was read at an earlier revision may have only its whole `ttl`. */
const readTimeLeft = (object: SplitObject): number | null => {
  const left = object.fields["expiresInMs"] ?? object.fields["ttl"] ?? null
  return left === null || (typeof left === "number" && Number.isInteger(left) && left >= 0 && left <= maxTtlMs)
    ? left
    : refuse(object, "ttl and expiresInMs must be whole milliseconds, of at most ten years")
}

const readEtcdKey = (object: SplitObject): string => {
  const bytes = Buffer.from(readBase64(object, "key"))
  return isUtf8(bytes)
    ? checkKey(object, bytes.toString())
    : refuse(object, "the key is not UTF-8, as all keys of distkv are. Leave it out of the export")
}

/** Without any of these fields, nothing tells whether the key and the value are in base64. */
const findFormat = (object: SplitObject, isConsul: boolean): ImportRecord["format"] => {
  const { fields } = object
  if ("modRevision" in fields) return "distkv"
  if ("mod_revision" in fields) return "etcd"
  return isConsul || "flags" in fields ? "consul" : refuse(
    object,
    "this is not a record of distkv list --json, consul kv export or etcdctl get -w json: " +
      "it has none of their fields modRevision, flags and mod_revision. " +
      "If it has a plain key and a value in base64, as for consul kv import, add --consul"
  )
}

/** True for the object around etcd's records. An empty range has nothing else. */
export const isEtcdResponse = ({ fields }: SplitObject): boolean =>
  Array.isArray(fields["kvs"]) ? fields["kvs"].length === 0 : "header" in fields && !("kvs" in fields)

/** Throws `Flaw`. With `isConsul`, a record that does not tell its format is one of Consul. */
export const readRecord = (object: SplitObject, isConsul: boolean): ImportRecord => {
  const { fields, line, position } = object
  const format = findFormat(object, isConsul)
  // The HTTP interface marks such an entry with a value of null.
  if (format === "distkv" && (fields["keysOnly"] === true || fields["value"] === null)) {
    refuse(object, "the record has no value. List the keys again without --keys-only")
  }
  const isEtcd = format === "etcd"
  return {
    line,
    position,
    format,
    key: isEtcd ? readEtcdKey(object) : checkKey(object, fields["key"]),
    // etcd leaves out empty fields.
    value: isEtcd && !("value" in fields) ? new Uint8Array(0) : readBase64(object, "value"),
    isLeased: Number(fields["lease"] ?? 0) !== 0 || consulLockFlags.includes(fields["flags"]),
    leftMs: readTimeLeft(object),
    hasFlags: Number(fields["flags"] ?? 0) !== 0,
    hasNamespace: [fields["namespace"], fields["partition"]].some((name) => Boolean(name) && name !== "default")
  }
}

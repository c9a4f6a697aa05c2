/**
 * Fuzzes etcd's messages. The first three bytes choose the form, the message, and where the rest is cut in two. A
 * message that is read must stay the same through protobuf and JSON. Txns are also checked as the server does it.
 */
import assert from "node:assert/strict"
import { Inbox } from "../../src/etcd/calls/Inbox.ts"
import { Status } from "../../src/etcd/calls/Status.ts"
import { mendAuthority } from "../../src/etcd/grpc/Authority.ts"
import { JsonObjects } from "../../src/etcd/json/JsonObjects.ts"
import { parseRequest } from "../../src/etcd/json/ParseRequest.ts"
import { Transcoder } from "../../src/etcd/json/Transcoder.ts"
import { parseTxn } from "../../src/etcd/kv/txns/Tree.ts"
import { decode, Malformed } from "../../src/etcd/wire/Decode.ts"
import { frame, prefixBytes } from "../../src/etcd/wire/Framing.ts"
import { layouts } from "../../src/etcd/wire/Layout.ts"
import type { MessageName } from "../../src/etcd/wire/Messages.ts"
import type { Received } from "../../src/etcd/wire/MessageTypes.ts"
import { fill } from "../etcd/wire/Samples.ts"

const names = Object.keys(layouts) as ReadonlyArray<MessageName>
const forms = ["protobuf", "grpc", "json", "headers"] as const

const toJson = (name: MessageName, framed: Uint8Array, cut = 0): string => {
  const transcoder = new Transcoder(layouts[name], false)
  return transcoder.write(framed.subarray(0, cut)) + transcoder.write(framed.subarray(cut))
}

const readMessage = (name: MessageName, bytes: Uint8Array, cut: number): boolean => {
  const message = decode(name, bytes)
  if (message instanceof Malformed) return false
  if (name === "TxnRequest") parseTxn(message as Received<"TxnRequest">, 1024)
  const framed = frame(name, message)
  assert.deepEqual(frame(name, decode(name, framed.subarray(prefixBytes))), framed)
  if (name.endsWith("Response")) assert.deepEqual(parseRequest(name, toJson(name, framed, cut)), framed)
  return true
}

/** Returns the first message of a request, without gRPC's prefix. */
const receive = (isJson: boolean, name: MessageName, pieces: ReadonlyArray<Buffer>): Uint8Array | Status | null => {
  const reader = isJson ? new JsonObjects() : new Inbox()
  for (const piece of pieces) {
    reader.add(piece)
    const taken = reader.take(65_536)
    if (taken === null) continue
    if (typeof taken !== "string") return taken
    const framed = parseRequest(name, taken)
    return framed instanceof Status ? framed : framed.subarray(prefixBytes)
  }
  return null
}

export const fuzz = (input: Buffer): boolean => {
  const [first = 0, second = 0, cut = 0] = input
  const [form, name, rest] = [forms[first % forms.length], names[second % names.length]!, input.subarray(3)]
  if (form === "headers") {
    assert.ok(mendAuthority(rest).length <= rest.length)
    return true
  }
  const bytes = form === "protobuf" ? rest : receive(form === "json", name, [rest.subarray(0, cut), rest.subarray(cut)])
  return bytes !== null && !(bytes instanceof Status) && readMessage(name, bytes, cut)
}

export const listSeeds = (): ReadonlyArray<Uint8Array> => [
  Buffer.from("\x03\0\0\x83\x41\x0ahttp://a:1", "latin1"),
  ...names.flatMap((name, place) =>
    [0, 3, 6, 9].flatMap((round) => {
      const framed = frame(name, fill(layouts[name], round, 2))
      // The transcoder is made for responses, whose fields have low numbers.
      const json = /^(Compare|TxnRequest|RequestOp)$/.test(name)
        ? '{"compare":[{"key":"YQ==","target":"MOD","modRevision":"1"}],"success":[{"requestPut":{"key":"YQ"}}]}'
        : toJson(name, framed)
      return [framed.subarray(prefixBytes), framed, Buffer.from(json)]
        .map((body, form) => Buffer.concat([Buffer.of(form, place, 7), body]))
    })
  )
]

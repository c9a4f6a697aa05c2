/** The loads over HTTP and etcd's gRPC. Answers are read but not decoded, so that callers can offer more. */
import { randomInt } from "node:crypto"
import { Agent, type IncomingMessage, request } from "node:http"
import { type ClientHttp2Session, connect, constants } from "node:http2"
import { json } from "node:stream/consumers"
import { finished } from "node:stream/promises"
import { setTimeout as sleep } from "node:timers/promises"
import { lockHoldMs, lockWaitMs, prefixes, value } from "./Loads.ts"

export type Call = (key: string) => Promise<unknown>

export const connectHttp = (url: string): Readonly<Record<string, Call>> => {
  const agent = new Agent({ keepAlive: true, maxFreeSockets: Infinity, timeout: 10_000 })
  const send = async (method: string, path: string, body?: string): Promise<void> => {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url + path, { agent, method }, resolve).on("error", reject).end(body)
    })
    if (response.statusCode! < 300) return finished(response.resume())
    const fields = response.headers["content-type"]?.includes("json") ? await json(response) : void response.resume()
    throw Object.assign(new Error("a request failed"), { code: `HTTP ${response.statusCode}` }, fields)
  }
  return {
    sets: (key) => send("PUT", `/v1/kv/${encodeURIComponent(key)}`, value),
    lists: () => send("GET", `/v1/kv?prefix=${prefixes.listed}`)
  }
}

type Fields = ReadonlyArray<string | number>

const encodeVarint = (n: number): Array<number> => n < 128 ? [n] : [128 + n % 128, ...encodeVarint(Math.floor(n / 128))]

/** A gRPC message whose fields are numbered from 1. Texts must be ASCII. */
const encodeMessage = (fields: Fields): Buffer => {
  const parts = fields.flatMap((field, i) =>
    typeof field === "number"
      ? [Buffer.of(8 * (i + 1), ...encodeVarint(field))]
      : [Buffer.of(8 * (i + 1) + 2, ...encodeVarint(field.length)), Buffer.from(field)]
  )
  const message = Buffer.concat([Buffer.alloc(5), ...parts])
  message.writeUInt32BE(message.length - 5, 1)
  return message
}

const grpcCodes: Readonly<Record<string, string>> = { 4: "DeadlineExceeded", 8: "ResourceExhausted", 14: "Unavailable" }

const openSession = (url: string): ClientHttp2Session => {
  const windowBytes = 2 ** 24
  const session = connect(url, { maxSessionMemory: 4096, settings: { initialWindowSize: windowBytes } })
  session.on("connect", () => session.setLocalWindowSize(windowBytes))
  return session.on("error", (error) => console.error(`etcd's connection: ${error.message}`))
}

/** Calls have distkv's default deadline, and are cancelled then, as by etcd's own client. */
export const connectEtcd = (
  url: string
): { readonly calls: Readonly<Record<string, Call>>; readonly close: () => void } => {
  let session = openSession(url)
  const send = (path: string, fields: Fields, ms: number = 5000): Promise<void> =>
    new Promise((resolve, reject) => {
      const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc", "grpc-timeout": `${ms}m` }
      // A flood of cancelled calls can break the connection, and gRPC's clients then connect again.
      if (session.closed || session.destroyed) session = openSession(url)
      const stream = session.request(headers)
      const settle = (status: string): void => {
        clearTimeout(timer)
        if (status === "0") resolve()
        else reject(Object.assign(new Error(path), { code: grpcCodes[status] ?? `gRPC ${status}` }))
      }
      const timer = setTimeout(() => {
        settle("4")
        stream.close(constants.NGHTTP2_CANCEL)
      }, ms)
      const onHeaders = (got: Record<string, unknown>): void => {
        if (typeof got["grpc-status"] === "string") settle(got["grpc-status"])
      }
      stream.on("response", onHeaders).on("trailers", onHeaders).on("error", reject).resume().end(encodeMessage(fields))
    })
  const lock = async (name: string, holdMs: number): Promise<void> => {
    const lease = randomInt(1, 2 ** 47)
    await send("/etcdserverpb.Lease/LeaseGrant", [30, lease])
    try {
      await send("/v3lockpb.Lock/Lock", [name, lease], lockWaitMs)
      if (holdMs > 0) await sleep(holdMs)
    } finally {
      await send("/etcdserverpb.Lease/LeaseRevoke", [lease])
    }
  }
  return {
    close: () => session.destroy(),
    calls: {
      sets: (key) => send("/etcdserverpb.KV/Put", [key, value]),
      lists: () => send("/etcdserverpb.KV/Range", [prefixes.listed, `${prefixes.listed}~`]),
      lock: () => lock("one", lockHoldMs),
      locks: (key) => lock(key, 0)
    }
  }
}

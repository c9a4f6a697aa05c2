/** The clients whose writes show when a cluster serves again. */
import { shareKeys, until } from "@distkv/harness"
import { Keys } from "@distkv/transport-ssh"
import { Effect } from "effect"
import { once } from "node:events"
import { mkdirSync } from "node:fs"
import { createConnection } from "node:net"
import { createInterface } from "node:readline"
import { defaultLimitMs } from "../clusters/Limits.ts"
import type { Servers } from "../clusters/Servers.ts"

export interface Writer {
  readonly name: "client" | "embedded" | "http" | "redis" | "etcd"
  /** Resolves once the write is acknowledged. Calls may overlap. */
  readonly write: (key: string) => Promise<unknown>
  readonly close: () => Promise<void> | void
}

export const connectClient = async (endpoints: ReadonlyArray<string>): Promise<Writer> => {
  const { connect } = await import("@distkv/promises")
  const kv = await connect({ endpoints })
  return { name: "client", write: (key) => kv.set(key, "1"), close: () => kv.close() }
}

/** One connection, without the retries and timeouts that a library would add to the result. */
export const connectRedis = async (port: number): Promise<Writer> => {
  const socket = createConnection({ host: "127.0.0.1", port, noDelay: true })
  await once(socket, "connect")
  const replies = createInterface({ input: socket, crlfDelay: Number.POSITIVE_INFINITY })[Symbol.asyncIterator]()
  const write = async (key: string): Promise<void> => {
    socket.write(`SET ${key} 1\r\n`)
    const { value } = await replies.next()
    if (value !== "+OK") throw new Error(`SET got ${value ?? "no reply"}`)
  }
  return { name: "redis", write, close: () => void socket.destroy() }
}

const connectOverHttp = (name: Writer["name"], makeRequest: (key: string) => [string, RequestInit]): Writer => {
  const closing = new AbortController()
  const write = async (key: string): Promise<void> => {
    const [url, init] = makeRequest(key)
    const response = await fetch(url, { ...init, signal: closing.signal })
    const text = await response.text()
    if (!response.ok) throw new Error(`put got ${text}`)
  }
  return { name, write, close: () => closing.abort() }
}

export const connectHttp = (endpoint: string): Writer =>
  connectOverHttp("http", (key) => [`http://${endpoint}/v1/kv/${key}`, { method: "PUT", body: "1" }])

export const connectEtcd = (endpoint: string): Writer =>
  connectOverHttp("etcd", (key) => {
    const body = JSON.stringify({ key: btoa(key), value: btoa("1") })
    return [`http://${endpoint}/v3/kv/put`, { method: "POST", body }]
  })

/** A node in this process. It has no vote, since it must never be the leader that fails. */
export const embedNode = async (dataDir: string, cluster: Servers): Promise<Writer> => {
  const { open } = await import("@distkv/promises")
  mkdirSync(dataDir)
  await Effect.runPromise(Keys.init(dataDir))
  shareKeys([...cluster.folders(), dataDir])
  const join = cluster.peerPorts().map((port) => `127.0.0.1:${port}`)
  const nodeId = "embedded"
  const kv = await open({ dataDir, join, nodeId, raft: { host: "127.0.0.1", port: 0 }, logLevel: "error" })
  try {
    await until("the embedded node has joined", defaultLimitMs, async () => {
      const { members } = await kv.status()
      return members.some(({ id, standing }) => id === nodeId && standing === "voter") || undefined
    }, 50)
    await kv.members.demote(nodeId)
  } catch (error) {
    await kv.close()
    throw error
  }
  return { name: "embedded", write: (key) => kv.set(key, "1"), close: () => kv.close() }
}

/** The clients whose writes show when a cluster serves again. */
import { once } from "node:events"
import { createConnection } from "node:net"
import { createInterface } from "node:readline"

export interface Writer {
  readonly name: "client" | "redis" | "etcd"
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

export const connectEtcd = (endpoint: string): Writer => {
  const closing = new AbortController()
  const write = async (key: string): Promise<void> => {
    const body = JSON.stringify({ key: btoa(key), value: btoa("1") })
    const response = await fetch(`http://${endpoint}/v3/kv/put`, { method: "POST", body, signal: closing.signal })
    const text = await response.text()
    if (!response.ok) throw new Error(`put got ${text}`)
  }
  return { name: "etcd", write, close: () => closing.abort() }
}

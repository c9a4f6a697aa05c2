/**
 * Sends calls at a fixed rate over persistent connections, even if the replies fall behind. Latency counts from when a
 * call was due, so a pause of the server shows in every call that it delayed (no coordinated omission). It uses raw
 * sockets, since it shares the machine with the servers.
 *
 * Due calls are sent by a 1 ms timer, and whenever a reply frees a connection. So the generator adds up to 1 ms to each
 * latency, and more on an overloaded machine.
 *
 * Every call counts, since the missing ones would be the slowest. A call whose connection closes has failed. A call
 * that is open or unsent at the end counts with the time that it has waited.
 */
import { encodeIntoCompressedBase64, type Histogram } from "hdr-histogram-js"
import { connect, type Socket } from "node:net"
import { histogram, record } from "./Percentiles.ts"

/** The parent's first message. */
export interface OpenLoop {
  readonly address: string
  readonly connections: number
  readonly perSecond: number
  readonly keys: number
  readonly valueBytes: number
}

/** Its later messages: `next` starts a new part, and `end` stops the load and asks for the results. */
export type Order = "next" | "end"

/** The calls that were due between two orders. */
export interface Part {
  readonly seconds: number
  readonly operations: number
  /** Calls that failed, or timed out after the end. */
  readonly errors: number
  /** Calls that were due and not sent when the time was over. */
  readonly unsent: number
  readonly latencies: string
}

/** The time limit for the last replies. */
const patienceMs = 5_000

class Connection {
  private readonly host: string
  private readonly port: number
  private readonly done: (ok: boolean, due: number) => void
  private socket: Socket | undefined
  private rest: Buffer = Buffer.alloc(0)
  /** The time at which the open call was due; NaN if there is none. */
  due = Number.NaN

  constructor(host: string, port: number, done: (ok: boolean, due: number) => void) {
    this.host = host
    this.port = port
    this.done = done
    this.socket = this.connect()
  }

  /** Reconnects if the connection has closed. */
  send(message: string, due: number): void {
    this.due = due
    this.socket ??= this.connect()
    this.socket.write(message)
  }

  /** Drops the open call without reporting it. */
  close(): void {
    this.due = Number.NaN
    this.socket?.destroy()
  }

  private connect(): Socket {
    const socket = connect(this.port, this.host).setNoDelay(true)
    this.rest = Buffer.alloc(0)
    socket.on("data", (chunk) => this.read(chunk))
    socket.on("error", () => socket.destroy()) // leads to "close"
    socket.on("close", () => {
      this.socket = undefined
      this.settle(false)
    })
    return socket
  }

  private read(chunk: Buffer): void {
    this.rest = this.rest.length === 0 ? chunk : Buffer.concat([this.rest, chunk])
    const head = this.rest.indexOf("\r\n\r\n")
    if (head === -1) return
    const text = this.rest.toString("latin1", 0, head)
    const length = Number(/\r\ncontent-length: (\d+)/i.exec(text)?.[1] ?? 0)
    if (this.rest.length < head + 4 + length) return
    this.rest = Buffer.alloc(0)
    this.settle(text.startsWith("HTTP/1.1 2"))
  }

  private settle(ok: boolean): void {
    const { due } = this
    this.due = Number.NaN
    if (!Number.isNaN(due)) this.done(ok, due)
  }
}

/** Counts of one part. */
interface Count {
  readonly from: number
  readonly micros: Histogram
  operations: number
  errors: number
  unsent: number
}

const startCount = (from: number): Count => ({ from, micros: histogram(), operations: 0, errors: 0, unsent: 0 })

class Run {
  private readonly plan: OpenLoop
  private readonly began = performance.now()
  private readonly counts: Array<Count> = [startCount(this.began)]
  private readonly all: ReadonlyArray<Connection>
  private readonly free: Array<Connection>
  private sent = 0
  private ends = Number.POSITIVE_INFINITY

  constructor(plan: OpenLoop) {
    this.plan = plan
    const [host = "", port = ""] = plan.address.split(":")
    const make = () => {
      const connection: Connection = new Connection(host, Number(port), (ok, due) => {
        this.count(due, ok ? "operations" : "errors")
        this.free.push(connection)
        this.pump()
      })
      return connection
    }
    this.all = Array.from({ length: plan.connections }, make)
    this.free = [...this.all]
  }

  handle(order: Order): void {
    if (order === "next") this.counts.push(startCount(performance.now()))
    else this.ends = performance.now()
  }

  finish(): Promise<ReadonlyArray<Part>> {
    return new Promise((resolve) => {
      const timer = setInterval(() => {
        this.pump()
        const now = performance.now()
        if (now < this.ends || (this.free.length < this.all.length && now < this.ends + patienceMs)) return
        clearInterval(timer)
        resolve(this.conclude())
      }, 1)
    })
  }

  private dueTime(call: number): number {
    return this.began + call * 1000 / this.plan.perSecond
  }

  private count(due: number, what: "operations" | "errors" | "unsent"): void {
    const count = this.counts.findLast(({ from }) => from <= due) ?? this.counts[0]!
    record(count.micros, performance.now() - due)
    count[what]++
  }

  private pump(): void {
    const { address, keys, valueBytes } = this.plan
    const now = performance.now()
    if (now >= this.ends) return
    const value = "x".repeat(valueBytes)
    while (this.free.length > 0 && this.dueTime(this.sent) <= now) {
      const key = `key-${String(Math.floor(Math.random() * keys)).padStart(8, "0")}`
      const head = `PUT /v1/kv/${key} HTTP/1.1\r\nHost: ${address}\r\nContent-Type: application/octet-stream\r\n`
      this.free.pop()?.send(`${head}Content-Length: ${valueBytes}\r\n\r\n${value}`, this.dueTime(this.sent++))
    }
  }

  private conclude(): ReadonlyArray<Part> {
    for (const connection of this.all) {
      if (!Number.isNaN(connection.due)) this.count(connection.due, "errors")
      connection.close()
    }
    for (; this.dueTime(this.sent) < this.ends; this.sent++) this.count(this.dueTime(this.sent), "unsent")
    return this.counts.map(({ errors, from, micros, operations, unsent }, i) => ({
      seconds: ((this.counts[i + 1]?.from ?? this.ends) - from) / 1000,
      operations,
      errors,
      unsent,
      latencies: encodeIntoCompressedBase64(micros)
    }))
  }
}

process.once("message", (plan: OpenLoop) => {
  const run = new Run(plan)
  process.on("message", (order: Order) => run.handle(order))
  void run.finish().then((parts) => process.send?.(parts, undefined, undefined, () => process.disconnect()))
})

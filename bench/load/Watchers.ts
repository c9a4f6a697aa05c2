/** Watchers over HTTP, each on a connection of its own. They cost this process the same with every server. */
import { connect, type Socket } from "node:net"
import { setTimeout as sleep } from "node:timers/promises"
import type { Servers } from "../clusters/Servers.ts"

/** A server's protocol for watching a key. */
export interface Watchable {
  /** `host:port` of the nodes, which get equally many watchers. */
  readonly addresses: () => ReadonlyArray<string>
  /** The request for the changes of a key. */
  readonly request: (host: string, key: string) => string
  /** Part of the first message, with which the watch begins. */
  readonly begun: string
}

/** The protocol of distkv. */
export const makeWatchable = (cluster: Servers): Watchable => ({
  addresses: () => cluster.addresses("all"),
  request: (host, key) => `GET /v1/watch?key=${key} HTTP/1.1\r\nHost: ${host}\r\nAccept: application/x-ndjson\r\n\r\n`,
  begun: `"type":"started"`
})

/** The number of concurrent connection attempts, which is below a server's backlog. */
const concurrency = 100

/** The time for a watch to begin, and for a change to reach all watchers. */
const limitMs = 30_000

/** The time for a server to forget watchers that have gone. */
const restMs = 2_000

/** A text that each watcher receives. */
interface Awaited {
  readonly text: string
  missing: number
  /** Called with null once all have it. */
  readonly ended: (failure: string | null) => void
}

export class Watchers {
  readonly #server: Watchable
  #keys: ReadonlyArray<string> = []
  #sockets: Array<Socket> = []
  #awaited: Awaited | undefined
  #lost: string | null = null

  constructor(server: Watchable) {
    this.#server = server
  }

  /** The reason why a watcher has ended; null if none has. */
  get lost(): string | null {
    return this.#lost
  }

  /** Keeps exactly one watcher for each key. Does nothing if it gets the same array again and no watcher was lost. */
  async hold(keys: ReadonlyArray<string>): Promise<void> {
    if (keys === this.#keys && this.#lost === null) return
    const had = this.#sockets.length
    this.close()
    if (had > 0) await sleep(restMs)
    const addresses = this.#server.addresses()
    for (let first = 0; first < keys.length; first += concurrency) {
      const some = keys.slice(first, first + concurrency)
      await Promise.all(some.map((key, i) => this.#open(addresses[(first + i) % addresses.length] ?? "", key)))
    }
    this.#keys = keys
  }

  /** Waits until each watcher has received the text that a write causes. False if the write or a watch fails. */
  async receive(text: string, write: () => Promise<boolean>): Promise<boolean> {
    if (this.#lost !== null) return false
    const { promise, resolve: ended } = Promise.withResolvers<string | null>()
    const late = setTimeout(() => ended(`not seen by all within ${limitMs / 1000} s`), limitMs)
    this.#awaited = { text, missing: this.#sockets.length, ended }
    try {
      const written = write().then((done) => {
        if (!done) ended("the write failed")
      })
      const [failure] = await Promise.all([promise, written])
      if (failure !== null) console.error(`a watched write: ${failure}`)
      return failure === null
    } finally {
      clearTimeout(late)
      this.#awaited = undefined
    }
  }

  close(): void {
    for (const socket of this.#sockets) socket.removeAllListeners("close").destroy()
    this.#sockets = []
    this.#keys = []
    this.#lost = null
  }

  /** Resolves once the watch has begun. */
  #open(address: string, key: string): Promise<void> {
    const { promise, reject, resolve } = Promise.withResolvers<void>()
    const [host, port] = address.split(":")
    const socket = connect(Number(port), host).setNoDelay(true).setEncoding("latin1")
    this.#sockets.push(socket)
    let hasBegun = false
    let received = ""
    socket.on("data", (text: string) => {
      const wanted = hasBegun ? this.#awaited?.text : this.#server.begun
      received += text
      if (wanted === undefined || !received.includes(wanted)) return
      received = ""
      if (hasBegun) return this.#count()
      hasBegun = true
      socket.setTimeout(0)
      resolve()
    })
    socket.setTimeout(limitMs, () => socket.destroy(new Error(`${address} did not begin a watch in time`)))
    socket.on("error", reject)
    socket.on("close", () => {
      this.#lost = `${address} ended a watch: ${received}`
      reject(new Error(this.#lost))
      this.#awaited?.ended(this.#lost)
    })
    socket.write(this.#server.request(address, key))
    return promise
  }

  #count(): void {
    if (this.#awaited === undefined) return
    this.#awaited.missing--
    if (this.#awaited.missing === 0) this.#awaited.ended(null)
  }
}

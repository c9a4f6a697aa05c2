/** A replica with little memory and its owner, without a store. Its clients' sockets obey back pressure. */
import { Effect, Fiber, Logger } from "effect"
import { setImmediate } from "node:timers/promises"
import { onTestFinished } from "vitest"
import type { Connection } from "../../src/connections/Connection.ts"
import { Forwarder } from "../../src/connections/Forwarder.ts"
import { Runner } from "../../src/execution/Runner.ts"
import { Channels } from "../../src/forwarding/Channels.ts"
import type { Text } from "../../src/forwarding/Messages.ts"
import type { Request } from "../../src/protocol/Bytes.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { largestBudget, type MemoryBudget } from "../../src/protocol/MemoryBudget.ts"
import { encodeReply } from "../../src/protocol/Reply.ts"
import { parseReply } from "../../src/protocol/ReplyParser.ts"
import { ServedReplicas } from "../../src/replication/ServedReplicas.ts"
import { simplify } from "../engine/TestEngine.ts"

export const smallBudget: MemoryBudget = {
  ...largestBudget,
  clientBytes: 8 * MiB,
  request: { arguments: 1024, argumentBytes: 3 * MiB, bytes: 4 * MiB }
}

const permit = { isAnonymous: true, isValid: () => true, admit: () => true }
const chunkBytes = 64 * 1024
const [stepMs, checkMs] = [10, 250]

export class Peer {
  reads: "always" | "afterSending" | "never" = "always"
  /** It sends nothing while so few chunks are left. */
  withholds = 0
  isClosed = false
  readonly connection: Connection
  readonly unsent: Array<Buffer> = []
  readonly unread: Array<{ readonly text: Text; readonly written: () => void }> = []
  readonly replies: Array<unknown> = []
  #isPaused = false

  constructor(forwarder: Forwarder, address: string) {
    const close = (): void => void (this.isClosed = true)
    this.connection = forwarder.accept({
      addresses: { address },
      logIn: () => Effect.succeed(permit),
      write: (text, written) => {
        this.unread.push({ text, written })
        return false
      },
      setPaused: (isPaused) => void (this.#isPaused = isPaused),
      end: close,
      destroy: close
    })!
  }

  send(requests: ReadonlyArray<Request>, reads: Peer["reads"] = "always"): this {
    const bytes = Buffer.from(requests.map((request) => encodeReply([...request], 2)).join(""), "latin1")
    for (let at = 0; at < bytes.length; at += chunkBytes) this.unsent.push(bytes.subarray(at, at + chunkBytes))
    this.reads = reads
    return this
  }

  /** Moves a chunk, and reads what there is. Returns whether there was anything to do. */
  step(): boolean {
    const sends = !this.isClosed && !this.#isPaused && this.unsent.length > this.withholds
    if (sends) this.connection.receive(Buffer.from(this.unsent.shift()!))
    const reads = this.reads === "always" || (this.reads === "afterSending" && this.unsent.length === 0)
    const taken = reads ? this.unread.splice(0) : []
    for (const { text, written } of taken) {
      const buffer = typeof text === "string" ? Buffer.from(text, "latin1") : text
      for (let parsed, at = 0; (parsed = parseReply(buffer, at)) !== undefined; at = parsed.end) {
        this.replies.push(simplify(parsed.reply))
      }
      written()
    }
    return sends || taken.length > 0
  }
}

export class SmallReplica {
  now = 0
  /** The most that the connections have counted together, with shared messages for each. */
  peakBytes = 0
  readonly logged: Array<string> = []
  readonly #peers: Array<Peer> = []
  readonly #forwarder: Forwarder
  readonly #served = new ServedReplicas(() => this.now, () => {})
  readonly #runner: Runner
  #hasWork = false

  constructor() {
    const [budget, channels] = [smallBudget, new Channels()]
    const loggers = new Set([Logger.make(({ message }) => void this.logged.push(String(message)))])
    const fork = (effect: Effect.Effect<void>): void =>
      Effect.runSync(Effect.provideService(effect, Logger.CurrentLoggers, loggers))
    const clocks = { elapsedMs: () => 0, monotonicMs: () => 0 }
    this.#runner = new Runner({ budget, maxMemory: 2 ** 28, policy: "noeviction", log: () => {}, ...clocks })
    this.#forwarder = new Forwarder(channels, 1, { budget, fork, now: () => this.now, outageTimeoutMs: 30_000 })
    channels.addLoopback("n1")
    channels.accept = this.#served.accept
    const fibers = [this.#forwarder.sendPackets, this.#forwarder.forwardTo("n1")].map((one) => Effect.runFork(one))
    onTestFinished(() => Effect.runPromise(Fiber.interruptAll(fibers)))
    this.#served.welcome({})
  }

  connect(): Peer {
    this.#peers.push(new Peer(this.#forwarder, `client:${this.#peers.length}`))
    return this.#peers.at(-1)!
  }

  async ask(...requests: ReadonlyArray<Request>): Promise<Array<unknown>> {
    const peer = this.connect().send(requests)
    await this.run(60_000, () => peer.isClosed || peer.replies.length === requests.length)
    return peer.replies
  }

  /** Lets this much time pass, or less if `isDone`. */
  async run(ms: number, isDone: () => boolean = () => false): Promise<void> {
    for (const end = this.now + ms; this.now < end && !isDone();) {
      const isBusy = this.#peers.filter((peer) => peer.step()).length > 0
      await setImmediate()
      const hasRun = this.#runBatch()
      const bytes = this.#peers.reduce((sum, { connection }) => sum + connection.bufferedBytes, 0)
      this.peakBytes = Math.max(this.peakBytes, bytes)
      this.now += isBusy || hasRun ? stepMs : checkMs - this.now % checkMs
      if (this.now % checkMs === 0) this.#forwarder.checkLimits(null)
    }
  }

  #runBatch(): boolean {
    const inputs = this.#served.inputs.splice(0)
    if (inputs.length === 0 && !this.#hasWork) return false
    const batch = this.#runner.runBatch(inputs, { diskLimit: null, time: this.now, voters: 1 })
    this.#hasWork = batch.idleMs === 0
    if (batch.early !== undefined) this.#served.send(batch.early)
    this.#served.send(batch)
    return true
  }
}

/** The frames of a node in memory, over channels that a test can block. */
import type { Channel } from "@distkv/client/internal"
import { DistKv, DistKvLayer } from "@distkv/core"
import { backendFor, type Run } from "@distkv/core/internal"
import { Effect, Layer, Logger, type Scope } from "effect"
import { Caller } from "../../src/access/Caller.ts"
import { type GateOptions, openGate } from "../../src/access/Gate.ts"
import { FrameServer } from "../../src/frames/FrameServer.ts"
import type { FrameLimits } from "../../src/frames/Serving.ts"
import { linkOver, until } from "./Clients.ts"

/** One end of a connection. */
export class End implements Channel {
  other!: End
  /** The sizes of the messages that it was given. */
  readonly sent: Array<number> = []
  isClosed = false
  /** The number of messages that it may still pass on. */
  #allowed = Infinity
  readonly #queue: Array<readonly [Uint8Array | null, (() => void) | undefined]> = []
  #onMessage: (message: Uint8Array) => void = () => undefined
  #onClose: (detail: string) => void = () => undefined

  allow(messages: number): void {
    this.#allowed = messages
    setImmediate(() => this.#pass())
  }

  send(message: Uint8Array, written?: () => void): void {
    this.sent.push(message.length)
    this.#queue.push([message, written])
    setImmediate(() => this.#pass())
  }

  listen(onMessage: (message: Uint8Array) => void, onClose: (detail: string) => void): void {
    this.#onMessage = onMessage
    this.#onClose = onClose
  }

  hold(): void {}

  close(): void {
    this.isClosed = true
    this.#queue.push([null, undefined])
    setImmediate(() => this.#pass())
  }

  #pass(): void {
    for (const { other } = this; this.#allowed > 0 && this.#queue.length > 0; this.#allowed--) {
      const [message, written] = this.#queue.shift()!
      written?.()
      if (other.isClosed) continue
      if (message !== null) other.#onMessage(message)
      else {
        other.isClosed = true
        other.#onClose("the channel was closed")
      }
    }
  }
}

export const makeEnds = (): { readonly client: End; readonly node: End } => {
  const [client, node] = [new End(), new End()]
  client.other = node
  node.other = client
  return { client, node }
}

const MiB = 1024 * 1024
const never = { helloMs: Infinity, idleMs: Infinity, silenceMs: Infinity, stallMs: Infinity, pauseMs: Infinity }

interface Setup extends GateOptions {
  readonly limits?: Partial<FrameLimits>
  readonly wrap?: (kv: DistKv["Service"]) => DistKv["Service"]
}

const makeFrames = Effect.fnUntraced(function*({ limits, wrap, ...options }: Setup, logged: Array<string>) {
  const kv = yield* DistKv
  yield* kv.set("first", "", { timeout: "1 minute" })
  const run: Run = Effect.runForkWith(yield* Effect.context())
  const backend = backendFor(wrap?.(kv) ?? kv, run)
  const gate = yield* openGate(backend, "127.0.0.1", { trustLoopback: true, ...options })
  const sizes = { maxValueBytes: MiB, maxCallBytes: 4 * MiB, maxValues: 8192, maxCurrentBytes: 65_536 }
  const all = { ...sizes, ...never, ...limits }
  const server = new FrameServer({ backend, gate, run, limits: all, metrics: null, spans: null, isTrusted: false })
  yield* Effect.addFinalizer(() => Effect.sync(() => server.destroy()))
  const accept = () => {
    const ends = makeEnds()
    server.accept(ends.node, (token) => {
      const caller = gate.identify(ends, token === "" ? undefined : token)
      return caller instanceof Caller ? Effect.succeed(caller) : Effect.fail(caller)
    })
    return ends
  }
  const connect = Effect.fnUntraced(function*(token?: string) {
    const ends = accept()
    const client = yield* linkOver(ends.client, { token, isSilenceFatal: false })
    yield* until(() => client.roles.length > 0)
    return { ...client, ...ends }
  })
  const untilReleased = until(() => Object.values(gate.pools).every(({ used }) => used === 0))
  return { accept, connect, gate, kv, logged, pools: gate.pools, server, untilReleased }
})
export type Frames = Effect.Success<ReturnType<typeof makeFrames>>

export const onFrames = (
  body: (frames: Frames) => Generator<Effect.Effect<unknown, unknown, Scope.Scope>, void, never>,
  setup: Setup = {}
): Effect.Effect<void, unknown> => {
  const logged: Array<string> = []
  const logger = Logger.make(({ logLevel, message }) => logLevel === "Error" && logged.push(String(message)))
  return Effect.scoped(Effect.flatMap(makeFrames(setup, logged), (frames) => Effect.gen(() => body(frames)))).pipe(
    Effect.provide(Layer.provideMerge(DistKvLayer.memory, Logger.layer([logger])))
  )
}

import type { Engine, Image } from "../../src/engine/Engine.ts"
import { createEngine } from "../../src/engine/Executor.ts"
import type { Request } from "../../src/protocol/Bytes.ts"
import { splitInline } from "../../src/protocol/Inline.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { type Reply, ReplyError } from "../../src/protocol/Reply.ts"
import { parseReply } from "../../src/protocol/ReplyParser.ts"
import type { ClientState } from "../../src/state/ClientState.ts"
import type { EngineOptions } from "../../src/state/EngineOptions.ts"

/** Numbers from 0 to 1 that depend only on the seed. */
export const createRandom = (seed: number): () => number => {
  let state = Math.imul(seed, 0x9e3779b1)
  return () => (state = Math.imul(state, 1_664_525) + 1_013_904_223 >>> 0) / 2 ** 32
}

/** Errors and statuses become strings that begin with `-` or `+`, which are short to write in a test. */
export const simplify = (reply: Reply | undefined): unknown => {
  if (Array.isArray(reply)) return reply.map(simplify)
  if (typeof reply !== "object" || reply === null) return reply
  if (reply instanceof ReplyError) return `-${reply.message}`
  if ("items" in reply) return { [reply.kind]: reply.items.map(simplify) }
  return reply.kind === "status" ? `+${reply.text}` : reply
}

export const readSlices = (image: Image, bytes: number): Array<Uint8Array> => {
  const slices: Array<Uint8Array> = []
  for (let slice; (slice = image.next(bytes)) !== undefined;) slices.push(slice)
  return slices
}

/** An engine whose time the test sets, and whose output is collected. Clients connect at their first request. */
export class TestEngine {
  readonly engine: Engine
  readonly logs: Array<string> = []
  readonly closed: Array<number> = []
  now = 1_000_000
  private readonly output = new Map<number, Array<Reply>>()

  constructor(options: Partial<EngineOptions> = {}) {
    const collect = (client: number, bytes: string): void => {
      for (let buffer = Buffer.from(bytes, "latin1"), offset = 0; offset < buffer.length;) {
        const { end, reply } = parseReply(buffer, offset)!
        this.output.get(client)!.push(reply)
        offset = end
      }
    }
    const log = (level: string, message: string): void => {
      if (level === "error") throw new Error(message)
      this.logs.push(message)
    }
    const host = { reply: collect, push: collect, close: (client: number) => this.closed.push(client), log }
    const defaults = {
      maxMemory: 256 * MiB,
      policy: "noeviction",
      random: createRandom(1),
      mostOpenValues: 2,
      monotonicMs: () => 0
    } as const
    this.engine = createEngine({ host, ...defaults, ...options })
  }

  connect(client: number, state: ClientState = {}): void {
    this.output.set(client, [])
    this.engine.connect(client, JSON.parse(JSON.stringify(state)), this.now)
  }

  /** Returns the simplified reply, or undefined if the request blocks. */
  call(request: string | Request, client: number = 1): unknown {
    if (!this.output.has(client)) this.connect(client)
    this.engine.execute(client, typeof request === "string" ? splitInline(request)! : request, this.now)
    return simplify(this.take(client).at(-1))
  }

  /** Runs commands that are separated by semicolons. */
  callAll(requests: string, client: number = 1): Array<unknown> {
    return requests.split(";").map((request) => this.call(request.trim(), client))
  }

  evaluate(source: string, ...args: Array<string>): unknown {
    return this.call(["EVAL", source, "0", ...args])
  }

  take(client: number): Array<Reply> {
    return this.output.get(client)!.splice(0)
  }

  /** Everything that replicas must agree on, including the order of scans. It drops the pending effects. */
  describe(): string {
    this.engine.takeEffects()
    const image = Buffer.concat(readSlices(this.engine.startImage(), Infinity))
    const { imageBytes, usedMemory } = this.engine.stats()
    return `${usedMemory} ${imageBytes} ${image.toString("latin1")}`
  }
}

/** A new engine that has applied these effects. */
export const restore = (...effects: Array<Uint8Array | undefined>): TestEngine => {
  const restored = new TestEngine()
  for (const bytes of effects) if (bytes !== undefined) restored.engine.apply(bytes)
  return restored
}

/** A clock that advances whenever it is read, so that a time limit does not depend on the machine. */
export const countingClock = (): () => number => {
  let ms = 0
  return () => ms++
}

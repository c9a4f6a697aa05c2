/** Serves channels of the node's own program: a port to another thread, or the local socket. */
import type { Channel } from "@distkv/client/internal"
import type { DistKv } from "@distkv/core"
import { backendFor, type Run, servingOthers, Spans } from "@distkv/core/internal"
import { Effect, type Scope } from "effect"
import { Account } from "../access/admission/Account.ts"
import { makePools, type Pools } from "../access/admission/Limits.ts"
import { Pool } from "../access/admission/Pool.ts"
import { Caller } from "../access/Caller.ts"
import { FrameServer } from "./FrameServer.ts"
import type { FrameLimits } from "./Serving.ts"

/** The other side may be blocked for any time. The node's own limits still hold. */
const limits: FrameLimits = {
  maxValueBytes: Infinity,
  maxCallBytes: Infinity,
  maxValues: Infinity,
  maxCurrentBytes: Infinity,
  helloMs: Infinity,
  idleMs: Infinity,
  silenceMs: Infinity,
  stallMs: Infinity,
  pauseMs: Infinity
}

const makeBoundlessPools = (): Pools =>
  Object.fromEntries(
    Object.entries(makePools({})).map(([name, { index, what }]) => [name, new Pool(index, what, Infinity, "firstCome")])
  ) as Pools

/** The time for the calls in progress when the scope closes, in milliseconds. */
const drainMs = 1000

/** Callers need no token, and have all rights, also to `join`. Closing the scope drains and closes their channels. */
export const acceptTrusted = (kv: DistKv["Service"]): Effect.Effect<(channel: Channel) => void, never, Scope.Scope> =>
  Effect.withFiber((fiber) => Effect.withTracerEnabled(start(kv, Spans.of(fiber)), false))

/** The same for one channel. */
export const serveTrusted = (kv: DistKv["Service"], channel: Channel): Effect.Effect<void, never, Scope.Scope> =>
  Effect.map(acceptTrusted(kv), (accept) => accept(channel))

const start = Effect.fnUntraced(function*(kv: DistKv["Service"], spans: Spans | null) {
  const run: Run = Effect.runForkWith(yield* servingOthers(Effect.context()))
  const backend = backendFor(kv, run)
  const gate = { isInDoubt: () => false, catchUp: () => Effect.void }
  const server = new FrameServer({ backend, gate, run, limits, metrics: null, spans, isTrusted: true })
  const rights = { name: "this process", role: "admin", prefixes: [] } as const
  const account = new Account(rights.name, "admin", makeBoundlessPools())
  const caller = new Caller({ rights, via: "operator" }, backend, account)
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => server.drain()).pipe(
      Effect.andThen(Effect.timeoutOption(Effect.interruptible(server.closed), drainMs)),
      Effect.ensuring(Effect.sync(() => server.destroy()))
    )
  )
  return (channel: Channel): void => server.accept(channel, () => Effect.succeed(caller))
})

/** The frames with which one caller strains a node, on connections that never read. */
import { FrameKind, type FrameRequest, type RequestName } from "@distkv/client/internal"
import { Op } from "@distkv/core"
import { Effect, type Scope } from "effect"
import type { Size } from "../admission/Flood.ts"
import { encode, encodeCalls, encodeHello, openSocket } from "./Clients.ts"
import { makeSamples } from "./Samples.ts"

type Burst = ReadonlyArray<Uint8Array>

const samples = makeSamples({ area: "in", lease: 1, session: "1" })

/** Valid requests that are expensive to answer, and that the samples of rights do not have. */
const heavy: ReadonlyArray<FrameRequest> = [
  { name: "watch", args: [{ prefix: "in/" }], options: { initial: true, progress: 1 } },
  { name: "watch", args: [{ prefix: "in/" }], options: { sinceRevision: 2, previous: true } },
  { name: "txn", args: [{ then: [Op.get("in/k"), Op.list({ prefix: "in/" })] }], options: undefined }
]

/** The most costly arguments to decode and to check: with many values, many names, and bytes in place of an object. */
const costly: ReadonlyArray<ReadonlyArray<unknown>> = [
  [Array.from({ length: 8000 }, () => ({}))],
  [Object.fromEntries(Array.from({ length: 8000 }, (_, i) => [`name ${i}`, i]))],
  [new Uint8Array(200_000)]
]

const signals = (kind: number): Burst =>
  encode((sender) => {
    for (let id = 1; id < 20_000; id++) sender.signal(kind, id)
  })

const makeBursts = (name: RequestName, { pipelined }: Size): ReadonlyArray<Burst> => {
  const { request } = samples[name].find(({ reach }) => reach !== "wide") ?? samples[name][0]!
  const waiting = { ...request, options: { ...request.options, minRevision: 999_999_999 } } as FrameRequest
  const repeated = [request, waiting, ...heavy.filter((one) => one.name === name)]
    .map((one) => encodeCalls(Array.from({ length: 4 * pipelined }, () => one)))
  if (name === "get" || name === "delete") {
    return [...repeated, signals(name === "get" ? FrameKind.Ping : FrameKind.Cancel)]
  }
  const args = name === "set" ? [["in/k", new Uint8Array(1024 * 1024)]] : costly
  const large = encodeCalls(args.map((one) => ({ ...request, args: one }) as unknown as FrameRequest))
  return [...repeated, large, large.slice(0, -1)]
}

/** Opens the connections, and sends on all of them at once. They are closed with the scope. */
export const floodFrames = (
  port: number,
  names: ReadonlyArray<RequestName>,
  tokens: ReadonlyArray<string | null>,
  size: Size
): Effect.Effect<void, Error, Scope.Scope> =>
  Effect.gen(function*() {
    const bursts = names.flatMap((name) => makeBursts(name, size))
    const copies = Math.ceil(size.connections / names.length)
    const all = tokens.flatMap((token) =>
      bursts.flatMap((burst) => Array.from({ length: copies }, () => ({ token, burst })))
    )
    const opened = yield* Effect.forEach(all, ({ token }) =>
      Effect.tap(openSocket(`http://127.0.0.1:${port}`), ({ webSocket }) =>
        Effect.callback<void>((resume) => {
          const goOn = () => {
            webSocket.pause()
            resume(Effect.void)
          }
          webSocket.once("message", goOn).once("close", goOn).send(encodeHello(token ?? ""))
        })), { concurrency: 64 })
    opened.forEach(({ channel }, i) =>
      all[i]!.burst.forEach((message) =>
        channel.send(message)
      )
    )
  })

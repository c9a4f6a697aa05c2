/** Clients of the frames: the real link over a WebSocket, and the service over it. */
import {
  type Channel,
  codeOf,
  FrameKind,
  FrameLink,
  type FrameRequest,
  framesPath,
  framesVersion,
  type NodeRole,
  Sender,
  serviceOverLink,
  SessionCache,
  writeCall
} from "@distkv/client/internal"
import { Effect, Schedule } from "effect"
import type { Socket } from "node:net"
import { type ClientOptions, WebSocket } from "ws"
import { channelOverSocket } from "../../src/frames/SocketChannel.ts"

export interface Opened {
  readonly channel: Channel
  readonly webSocket: WebSocket
  readonly socket: Socket
}

export const openSocket = (url: string, options: ClientOptions = {}) =>
  Effect.acquireRelease(
    Effect.callback<Opened, Error>((resume) => {
      const webSocket = new WebSocket(url.replace("http", "ws") + framesPath, options)
      webSocket.once("error", (error) => resume(Effect.fail(error))).once("upgrade", ({ socket }) => {
        const open = () => resume(Effect.succeed({ channel: channelOverSocket(webSocket), webSocket, socket }))
        webSocket.once("open", open)
      })
    }),
    ({ webSocket }) => Effect.sync(() => webSocket.terminate())
  )

type Failure = Parameters<ConstructorParameters<typeof FrameLink>[2]["lost"]>[0]

export const linkOver = Effect.fnUntraced(function*(
  channel: Channel,
  options: ConstructorParameters<typeof FrameLink>[3] = {}
) {
  const roles: Array<NodeRole> = []
  const losses: Array<Failure> = []
  const listener = {
    heard: () => undefined,
    reported: (role: NodeRole) => void roles.push(role),
    lost: (failure: Failure) => void losses.push(failure)
  }
  // A busy machine must not look like a dead node.
  const link = new FrameLink("the node", channel, listener, { tickMs: 5000, ...options })
  yield* Effect.addFinalizer(() => Effect.sync(() => link.close()))
  return { link, roles, losses, kv: yield* serviceOverLink(link, Effect.never) }
})

export const connect = Effect.fnUntraced(function*(url: string, token?: string | null, options?: ClientOptions) {
  const opened = yield* openSocket(url, options)
  return { ...opened, ...(yield* linkOver(opened.channel, { token: token ?? undefined })) }
})

export const until = (holds: () => boolean): Effect.Effect<void> =>
  Effect.sync(holds).pipe(
    Effect.repeat({ until: (isTrue) => isTrue, schedule: Schedule.spaced(2) }),
    Effect.timeoutOrElse({ duration: 60_000, orElse: () => Effect.die(`never true: ${String(holds)}`) }),
    Effect.asVoid
  )

/** Sends a request without the client's checks. A stream ends as soon as it is accepted. */
export const ask = (
  link: FrameLink,
  request: FrameRequest,
  more: object = {}
): Effect.Effect<unknown, Failure | string> => {
  switch (request.name) {
    case "watch":
      return Effect.scoped(link.watch(request.args[0], request.options ?? {}))
    case "entries":
      return Effect.scoped(link.entries(request.options ?? {}))
    case "snapshot":
      return Effect.scoped(link.snapshot(head.timeoutMs))
    default:
      return Effect.callback((resume) => {
        const fail = (failure: Failure | string) => resume(Effect.fail(failure))
        const succeed = (result: unknown) => resume(Effect.succeed(result))
        link.send(request, { ...head, ...more, isSent: false, abandon: null, succeed, fail, lose: fail })
      })
  }
}

/** `ok`, the code that the node has sent, or `lost`. */
export const findOutcome = <R>(call: Effect.Effect<unknown, Failure | string, R>): Effect.Effect<string, never, R> =>
  Effect.match(call, {
    onSuccess: () => "ok",
    onFailure: (failure) => typeof failure === "string" || failure._tag === "Unreachable" ? "lost" : codeOf(failure)
  })

export const head = { timeoutMs: 60_000, idempotencyKey: undefined, traceparent: undefined }

/** The messages that carry these frames, without regard to any window. */
export const encode = (write: (sender: Sender) => void): Array<Uint8Array> => {
  const messages: Array<Uint8Array> = []
  let unacknowledged = 0
  const send = (message: Uint8Array): void => {
    messages.push(message)
    unacknowledged += message.length
  }
  const sender = new Sender({ send }, { wake: () => undefined })
  write(sender)
  for (sender.flush(); sender.hasLargeFrames; sender.flush()) {
    const bytes = unacknowledged
    unacknowledged = 0
    sender.takeAck(bytes)
  }
  return messages
}

export const encodeCalls = (requests: ReadonlyArray<FrameRequest>, firstId = 1): Array<Uint8Array> =>
  encode((sender) =>
    requests.forEach((request, place) => {
      writeCall(sender.begin(FrameKind.Call, firstId + place), request, head, new SessionCache())
      sender.end()
    })
  )

export const encodeHello = (token = "", version = framesVersion): Uint8Array =>
  encode((sender) => {
    const out = sender.begin(FrameKind.Hello, 0)
    out.u8(version)
    out.text(token)
    sender.end()
  })[0]!

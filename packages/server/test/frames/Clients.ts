/** Clients of the frames: the real link over a WebSocket, and the service over it. */
import { type Channel, FrameLink, framesPath, type NodeRole, serviceOverLink } from "@distkv/client/internal"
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

/** Waits until a node answers Redis' `PING`. A ready node may still have to load the keys, or find their owner. */
import { Effect } from "effect"
import * as net from "node:net"
import * as tls from "node:tls"

const pauseMs = 100
/** A shorter wait is not logged. */
const quietMs = 5000

/** The reason if the answer is not `PONG`. The node holds the request back while it has no answer. */
const ping = ({ hostname, password, port, protocol }: URL): Effect.Effect<string | null> =>
  Effect.callback((resume) => {
    const address = { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port) }
    // This is the node's own port, and its certificate may be for a name that only other machines use.
    const socket = protocol === "rediss:"
      ? tls.connect({ ...address, rejectUnauthorized: false })
      : net.connect(address)
    const finish = (reason: string | null) => {
      socket.destroy()
      resume(Effect.succeed(reason))
    }
    let text = ""
    socket.on("error", ({ message }) => finish(message)).on("end", () => finish("the connection was closed"))
    socket.setEncoding("utf8").on("data", (part: string) => {
      text += part
      if (text.endsWith("+PONG\r\n")) return finish(null)
      const refusal = /^-(.*)\r\n/m.exec(text)
      if (refusal !== null) finish(refusal[1]!)
    })
    socket.write(`AUTH ${password}\r\nPING\r\n`)
    return Effect.sync(() => socket.destroy())
  })

export const awaitRedis = Effect.fnUntraced(function*(url: string): Effect.fn.Return<void> {
  let reason: string | null = "it has not answered yet"
  let logged: string | null = null
  const report = Effect.suspend(() =>
    reason === logged ? Effect.void : Effect.logWarning(`the command waits for Redis: ${logged = reason}`)
  )
  const poll = Effect.gen(function*() {
    while ((reason = yield* ping(new URL(url))) !== null) yield* Effect.sleep(pauseMs)
  })
  yield* Effect.raceFirst(poll, Effect.forever(Effect.delay(report, quietMs)))
})

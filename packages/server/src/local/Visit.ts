/** A connection to a shared node that carries only its greeting. Its end tells that the node is going. */
import { Deferred, Effect, Option, Schema } from "effect"
import type { Socket } from "node:net"
import { type Greeting, Purpose } from "./Protocol.ts"

export interface Visit extends Greeting {
  /** Completes when the node closes or dies. */
  readonly ended: Effect.Effect<void>
}

const decodeGreeting = Schema.decodeOption(Schema.fromJsonString(Schema.Struct({
  terms: Schema.String,
  http: Schema.NullOr(Schema.Struct({ url: Schema.String, port: Schema.Int })),
  redisUrl: Schema.optional(Schema.String)
})))

/**
 * Waits for the greeting, however long the node is paused. Null if the connection ends without one. The connection
 * keeps the process alive until the caller closes it.
 */
export const beginVisit = Effect.fnUntraced(function*(
  socket: Socket
): Effect.fn.Return<Visit | null> {
  const greeted = Deferred.makeUnsafe<Greeting | null>()
  const ended = Deferred.makeUnsafe<void>()
  if (socket.destroyed) return null
  let text = ""
  socket.setEncoding("utf8").on("data", (chunk: string) => {
    text += chunk
    if (text.endsWith("\n")) Deferred.doneUnsafe(greeted, Effect.succeed(Option.getOrNull(decodeGreeting(text))))
  })
  socket.once("close", () => {
    Deferred.doneUnsafe(greeted, Effect.succeed(null))
    Deferred.doneUnsafe(ended, Effect.void)
  })
  socket.write(Uint8Array.of(Purpose.visit))
  const greeting = yield* Deferred.await(greeted)
  return greeting === null ? null : { ...greeting, ended: Deferred.await(ended) }
})

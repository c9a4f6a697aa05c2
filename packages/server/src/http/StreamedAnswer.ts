/** Answers whose length is not known before they end. */
import { codeOf, problemOf } from "@distkv/client/contract"
import { type ServiceError, Shutdown } from "@distkv/core"
import { Cause, Effect, Option, Stream } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import { problemAnswer } from "./Answer.ts"
import { tooManyReplies } from "./Exchange.ts"
import { type HeaderLines, pairsOf } from "./Head.ts"
import { runnerOf } from "./Runner.ts"
import type { Serving } from "./Serving.ts"

/** The client may pause for this long: a backup's pipe can be full, or its tape be changed. */
const pauseMs = 600_000

/** After this time without data, the operating system checks whether the client is still there. */
const keepAliveMs = 30_000

export interface StreamedAnswer {
  /** The operation in the metrics. */
  readonly operation: string | null
  readonly pieces: Stream.Stream<Uint8Array | string, ServiceError>
  /** Called when the first piece is sent. */
  readonly headers: () => HeaderLines
  /** Called once, at the end. */
  readonly ended: () => void
  /** For an endless stream: its last piece if the server closes or is full, or the caller's token ends. */
  readonly farewell?: (reason: ServiceError) => string
}

/** Answers with a failure instead of a stream. */
export const refuseStream = (
  { metrics, replies, state: { draining }, view }: Serving,
  response: ServerResponse,
  operation: string | null,
  error: ServiceError,
  startedMs = metrics.begin()
): void => {
  metrics.end(operation, codeOf(error), startedMs)
  replies.write(response, problemAnswer(problemOf(error), view.failureHeaders(error)), draining)
}

/**
 * Sends the pieces as the client reads them. The head is sent with the first piece; until then, a failure gets a normal
 * answer. A later failure closes the connection, so the end of the content must show that it is complete.
 */
export const sendStream = (
  serving: Serving,
  request: IncomingMessage,
  response: ServerResponse,
  { ended, farewell, headers, operation, pieces }: StreamedAnswer
): void => {
  const startedMs = serving.metrics.begin()
  const end = (outcome: string) => serving.metrics.end(operation, outcome, startedMs)
  const isHead = request.method === "HEAD"
  // The first piece can take longer than the time limit for silent connections. With a listener, the time-out does not
  // close the connection. Keep-alive packets detect a client that is gone.
  response.on("timeout", ignore)
  request.socket.setKeepAlive(true, keepAliveMs)
  const { run } = runnerOf(serving, request)
  let closing: ServiceError | null = null
  const fiber = run(
    Stream.runForEach(isHead ? Stream.take(pieces, 1) : pieces, (piece): Effect.Effect<void, ServiceError> => {
      const invalid = serving.caller.ended()
      if (invalid !== null) return Effect.fail(invalid)
      if (farewell !== undefined && !serving.unread.hold(response, piece.length)) {
        closing = tooManyReplies()
        return Effect.fail(closing)
      }
      if (!response.headersSent) response.writeHead(200, pairsOf(headers()))
      return isHead ? Effect.void : Effect.map(write(response, piece), () => serving.unread.release(response))
    })
  )
  let over = false
  const close = (reason: ServiceError = new Shutdown()) => {
    closing = reason
    fiber.interruptUnsafe()
  }
  serving.caller.streams.add(close)
  if (farewell !== undefined) serving.endless.add(close)
  response.on("close", () => over || fiber.interruptUnsafe())
  fiber.addObserver((exit) => {
    over = true
    serving.unread.release(response)
    serving.endless.delete(close)
    serving.caller.streams.delete(close)
    ended()
    if (exit._tag === "Failure") closing ??= serving.caller.ended()
    if (closing !== null && !response.headersSent && !response.destroyed) {
      return refuseStream(serving, response, operation, closing, startedMs)
    }
    if (closing !== null && farewell !== undefined && !response.destroyed) {
      end(closing._tag)
      // Pieces are written as a whole, so this one is not in the middle of another.
      return void response.end(farewell(closing))
    }
    if (exit._tag === "Success") {
      end("ok")
      return void response.end()
    }
    const failure = Cause.findErrorOption(exit.cause)
    if (Option.isSome(failure) && !response.headersSent && !response.destroyed) {
      return refuseStream(serving, response, operation, failure.value, startedMs)
    }
    end(Option.isSome(failure) ? failure.value._tag : "aborted")
    // The client notices that the end is missing.
    response.destroy()
  })
}

const ignore = (): void => undefined

/** Writes a piece and waits until the client has read it. A client that pauses for too long is disconnected. */
const write = (response: ServerResponse, piece: Uint8Array | string): Effect.Effect<void> =>
  Effect.callback<void>((resume) => {
    if (response.write(piece)) return resume(Effect.void)
    const timer = setTimeout(() => response.destroy(), pauseMs)
    const onDrain = () => {
      clearTimeout(timer)
      resume(Effect.void)
    }
    response.once("drain", onDrain)
    return Effect.sync(() => {
      clearTimeout(timer)
      response.off("drain", onDrain)
    })
  })

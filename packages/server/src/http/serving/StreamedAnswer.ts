/** Sends a `Stream` as an answer. */
import type { ServiceError } from "@distkv/core"
import { Effect, Stream } from "effect"
import type { Exchange } from "./Exchange.ts"
import { type Content, OpenAnswer, type Piece } from "./OpenAnswer.ts"

export interface StreamedAnswer extends Content {
  readonly pieces: Stream.Stream<Piece, ServiceError>
}

/**
 * Waits until the answers before this one on its connection are sent. One of them may be endless, and until then Node
 * keeps each piece on the heap, where a small one takes several times its counted size.
 */
export const awaitConnection = ({ response }: Exchange): Effect.Effect<void> =>
  Effect.callback((resume) => {
    if (response.socket !== null) return resume(Effect.void)
    // Node emits the event in the middle of handing the socket over.
    response.once("socket", () => queueMicrotask(() => resume(Effect.void)))
  })

/** Sends a piece, and waits until the client has room for the next one. */
export const sendPiece = (answer: OpenAnswer, piece: Piece): Effect.Effect<void, ServiceError> =>
  Effect.callback((resume) =>
    answer.send(piece, (refusal) => resume(refusal === null ? Effect.void : Effect.fail(refusal)))
  )

/** Sends the pieces as the client reads them. */
export const sendStream = (exchange: Exchange, { pieces, ...content }: StreamedAnswer): void => {
  const answer = new OpenAnswer(exchange, { ...content, stop: () => fiber.interruptUnsafe() })
  const wanted = exchange.request.method === "HEAD" ? Stream.take(pieces, 1) : pieces
  const sent = Stream.runForEach(wanted, (piece) => sendPiece(answer, piece))
  const fiber = exchange.fork(Effect.andThen(awaitConnection(exchange), sent))
  fiber.addObserver((exit) => answer.end(exit))
}

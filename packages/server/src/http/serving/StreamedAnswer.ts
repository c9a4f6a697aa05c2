/** Sends a `Stream` as an answer. */
import type { ServiceError } from "@distkv/core"
import { Effect, Stream } from "effect"
import type { Exchange } from "./Exchange.ts"
import { type Content, OpenAnswer, type Piece } from "./OpenAnswer.ts"

export interface StreamedAnswer extends Content {
  readonly pieces: Stream.Stream<Piece, ServiceError>
}

/** Sends a piece, and waits until the client has room for the next one. */
export const sendPiece = (answer: OpenAnswer, piece: Piece): Effect.Effect<void, ServiceError> =>
  Effect.callback((resume) =>
    answer.send(piece, (refusal) => resume(refusal === null ? Effect.void : Effect.fail(refusal)))
  )

/** Sends the pieces as the client reads them. */
export const sendStream = (exchange: Exchange, { pieces, ...content }: StreamedAnswer): void => {
  const answer = new OpenAnswer(exchange, { ...content, stop: () => fiber.interruptUnsafe() })
  const wanted = exchange.request.method === "HEAD" ? Stream.take(pieces, 1) : pieces
  const fiber = exchange.fork(Stream.runForEach(wanted, (piece) => sendPiece(answer, piece)))
  fiber.addObserver((exit) => answer.end(exit))
}

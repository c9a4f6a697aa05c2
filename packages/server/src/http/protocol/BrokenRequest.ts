/** Answers input that is not a valid request, such as a malformed or slow one, and closes the connection. */
import { type Problem, problemOf, problemType, titleOf } from "@distkv/client/internal"
import { InvalidRequest } from "@distkv/core"
import type { ServerResponse } from "node:http"
import type { Socket } from "node:net"

/** The response to the latest request on each socket. */
const responses = new WeakMap<Socket, ServerResponse>()

/** Remembers the latest response of a socket, in case the next request on it is broken. */
export const noteResponse = (socket: Socket, response: ServerResponse): void => {
  responses.set(socket, response)
}

const problemFor = (code: string | undefined): Problem => {
  switch (code) {
    case "HPE_HEADER_OVERFLOW":
      return problemOf(
        new InvalidRequest({ message: "the request line and headers are too large", tooLarge: true }),
        431
      )
    case "HPE_CHUNK_EXTENSIONS_OVERFLOW":
      return problemOf(new InvalidRequest({ message: "the chunk extensions are too large", tooLarge: true }), 413)
    case "ERR_HTTP_REQUEST_TIMEOUT":
      return problemOf(new InvalidRequest({ message: "the request did not arrive in time" }), 408)
    default:
      return problemOf(new InvalidRequest({ message: "the request is not valid HTTP/1.1" }), 400)
  }
}

/** The socket is destroyed after this time, even if the client has not read the answer. */
const lingerMs = 1000

/** An answer can be written if no other reply is being sent, and no earlier request still waits for one. */
const mayAnswer = (pending: ServerResponse | undefined): boolean =>
  pending === undefined || pending.writableFinished ||
  (!pending.headersSent && !pending.req.complete && pending.socket !== null)

/**
 * Answers a broken request and closes the connection.
 *
 * The answer is written to the socket, and not through the response of an incomplete request. That response closes
 * without an answer, so its handler learns that the client is gone.
 */
export const answerBroken = (error: NodeJS.ErrnoException, socket: Socket): void => {
  if (socket.destroyed || !socket.writable || error.code === "ECONNRESET" || !mayAnswer(responses.get(socket))) {
    socket.destroy()
    return
  }
  answerAndClose(problemFor(error.code), socket)
}

/** Writes a failure directly to a socket, and closes it. */
export const answerAndClose = (problem: Problem, socket: Socket): void => {
  socket.end(
    `HTTP/1.1 ${problem.status} ${titleOf(problem.status)}\r\nContent-Type: ${problemType}\r\n` +
      `Cache-Control: no-cache\r\nContent-Length: ${Buffer.byteLength(problem.body)}\r\nConnection: close\r\n\r\n` +
      problem.body
  )
  const timer = setTimeout(() => socket.destroy(), lingerMs)
  socket.once("close", () => clearTimeout(timer))
}

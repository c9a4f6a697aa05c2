/** Answers input that is not a valid request, such as a malformed or slow one, and closes the connection. */
import { type Problem, problemOf, problemType, titleOf } from "@distkv/client/internal"
import { DeadlineExceeded, InvalidRequest } from "@distkv/core"
import type { ServerResponse } from "node:http"
import type { Socket } from "node:net"

/** The response to the latest request on each socket. */
const responses = new WeakMap<Socket, ServerResponse>()

/** Remembers the latest response of a socket, in case the next request on it is broken. */
export const noteResponse = (socket: Socket, response: ServerResponse): void => {
  responses.set(socket, response)
}

const endless = new WeakSet<ServerResponse>()

/** Lifts the time limit for a request whose body is a stream. Its handler must then end the connection. */
export const allowEndlessBody = (response: ServerResponse): void => void endless.add(response)

const problemFor = (code: string | undefined): Problem => {
  switch (code) {
    case "HPE_HEADER_OVERFLOW":
      return problemOf(
        new InvalidRequest({ message: "the request line and headers are too large", tooLarge: true }),
        431
      )
    case "HPE_CHUNK_EXTENSIONS_OVERFLOW":
      return problemOf(new InvalidRequest({ message: "the chunk extensions are too large", tooLarge: true }), 413)
    default:
      return problemOf(new InvalidRequest({ message: "the request is not valid HTTP/1.1" }), 400)
  }
}

/** A late request may be valid, so it is no `InvalidRequest`, which clients take as final. */
const late = problemOf(new DeadlineExceeded({ message: "the request did not arrive in time; send it again" }), 408)

/** The socket is destroyed after this time, even if the client has not read the answer. */
const lingerMs = 1000

/** An answer can be written if no other reply is being sent, and no earlier request still waits for one. */
const mayAnswer = (pending: ServerResponse | undefined): boolean =>
  pending === undefined || pending.writableFinished ||
  (!pending.headersSent && !pending.req.complete && pending.socket !== null)

/** Time to read what has arrived while the process was paused. */
const graceMs = 100

/** After a pause of the process, timers fire before sockets are read. So a timeout is checked again after reading. */
const afterReading = (check: () => void): void => void setTimeout(() => setImmediate(check), graceMs).unref()

/**
 * The answer is written to the socket, and not through the response of an incomplete request. That response closes
 * without an answer, so its handler learns that the client is gone.
 */
const refuse = (problem: Problem, socket: Socket): void => {
  if (socket.destroyed || !socket.writable || !mayAnswer(responses.get(socket))) return void socket.destroy()
  // The answer says that nothing was applied, so the rest of the request must not reach the parser.
  socket.removeAllListeners("data").on("data", () => undefined)
  answerAndClose(problem, socket)
}

const refuseIfLate = (socket: Socket): void => {
  const before = responses.get(socket)
  const lateBody = before?.req.complete === false ? before : undefined
  if (lateBody !== undefined && endless.has(lateBody)) return
  afterReading(() => {
    const latest = responses.get(socket)
    const lateHead = latest === before ? undefined : latest
    if ((lateBody ?? lateHead)?.req.complete !== true) refuse(late, socket)
  })
}

/** Answers a broken request and closes the connection. */
export const answerBroken = (error: NodeJS.ErrnoException, socket: Socket): void => {
  if (error.code === "ECONNRESET") socket.destroy()
  else if (error.code === "ERR_HTTP_REQUEST_TIMEOUT") refuseIfLate(socket)
  else refuse(problemFor(error.code), socket)
}

/** Closes a connection after its idle or silence timeout, unless its response has a listener for that timeout. */
export const closeIfSilent = (socket: Socket): void => {
  const before = responses.get(socket)
  if (before !== undefined && !before.writableFinished && before.listenerCount("timeout") > 0) return
  const { bytesRead, bytesWritten } = socket
  afterReading(() => {
    const hasTraffic = socket.bytesRead !== bytesRead || socket.bytesWritten !== bytesWritten
    if (!hasTraffic && responses.get(socket) === before) socket.destroy()
  })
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

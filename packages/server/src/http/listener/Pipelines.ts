/**
 * Counts the requests that wait behind another one on their connection. A request of 30 bytes takes kilobytes until it
 * is answered, and so does its refusal.
 */
import type { ServerResponse } from "node:http"
import type { Socket } from "node:net"
import type { Ticket } from "../../access/admission/Ticket.ts"

/**
 * Closes a connection at once. Node would parse the rest of what it has read, up to thousands of requests, and keep
 * them until the end of the turn. With many such connections in one turn, that exhausts the memory. There is no public
 * way to stop the parser.
 */
export const cutOff = (socket: Socket): void => {
  const parser: unknown = Reflect.get(socket.destroy(), "parser")
  if (typeof parser === "object" && parser !== null) Reflect.set(parser, "onIncoming", () => -1)
}

/** True if the connection still has the response to an earlier request. There is no public way to ask. */
export const isAnswering = (socket: Socket): boolean => Reflect.get(socket, "_httpMessage") != null

const waiting = new WeakMap<Socket, Set<ServerResponse>>()

/** Early versions of Node 24 do not close the waiting responses of a closed connection, and so their tickets. */
const findWaiting = (socket: Socket): Set<ServerResponse> => {
  const known = waiting.get(socket)
  if (known !== undefined) return known
  const responses = new Set<ServerResponse>()
  waiting.set(socket, responses)
  socket.once("close", () => {
    for (const response of responses) if (!response.destroyed) response.destroy().emit("close")
  })
  return responses
}

/** Counts a request while it waits. Over the credential's share, it closes the connection and returns false. */
export const admitPipelined = (ticket: Ticket, response: ServerResponse): boolean => {
  if (response.socket !== null) return true
  const { socket } = response.req
  if (socket.destroyed || ticket.take("pipelined", 1, true) !== null) {
    cutOff(socket)
    return false
  }
  const responses = findWaiting(socket).add(response)
  response.once("socket", () => {
    responses.delete(response)
    ticket.give("pipelined")
  })
  return true
}

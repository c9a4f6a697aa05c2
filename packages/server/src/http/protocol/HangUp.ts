/** Closes the connections of clients that do not read. */
import type { ServerResponse } from "node:http"

/** Closes the connection of a response. `destroy` would wait for the responses before it. */
export const hangUp = (response: ServerResponse): void => {
  response.req.socket.destroy()
}

/** Closes the connection if the client has not read the response in time. The time starts when the response is next. */
export const limitWriting = (response: ServerResponse, timeoutMs: number): void => {
  let timer: NodeJS.Timeout | undefined
  const begin = () => {
    timer = setTimeout(() => hangUp(response), timeoutMs)
  }
  if (response.socket === null) response.once("socket", begin)
  else begin()
  response.on("close", () => clearTimeout(timer))
}

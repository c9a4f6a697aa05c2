/** A node's WebSocket as a channel. */
import type { Channel } from "@distkv/client/internal"
import type { WebSocket } from "ws"

/** The other side has this long to confirm the end of the connection. */
const partingMs = 1000

const ignore = (): void => undefined

/** `webSocket` must be open. */
export const channelOverSocket = (webSocket: WebSocket): Channel => {
  let isClosed = false
  let detail = "the connection was closed"
  webSocket.on("error", (error) => {
    detail = error.message
    webSocket.terminate()
  })
  return {
    send: (message, written) => webSocket.send(message, written),
    listen: (onMessage, onClose) => {
      webSocket.on("message", (data, isBinary) => {
        if (isClosed) return
        if (isBinary) return onMessage(data as Uint8Array)
        detail = "the other side has sent text instead of frames"
        webSocket.terminate()
      })
      webSocket.on("close", () => {
        if (isClosed) return
        isClosed = true
        onClose(detail)
      })
    },
    hold: ignore,
    close: () => {
      if (isClosed) return
      isClosed = true
      // The other side does not read, and the buffer must not outlive the channel.
      if (webSocket.bufferedAmount > 0) return webSocket.terminate()
      webSocket.close(1000)
      const timer = setTimeout(() => webSocket.terminate(), partingMs).unref()
      webSocket.once("close", () => clearTimeout(timer))
    }
  }
}

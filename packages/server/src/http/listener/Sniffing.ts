/** Tells HTTP/2 from HTTP/1.1 by the first bytes of a connection. */
import type { Duplex } from "node:stream"

/** HTTP/2 begins with this, and no method of HTTP/1.1 does. */
const preface = Buffer.from("PRI ")

/** Calls `decided` with the socket paused, and its bytes unread. A client that is silent for `timeoutMs` is closed. */
export const sniff = (socket: Duplex, timeoutMs: number, decided: (isHttp2: boolean) => void): void => {
  const close = (): void => void socket.destroy()
  let last: NodeJS.Immediate | undefined
  // After a pause of this process, the bytes that have arrived meanwhile are read first.
  const timer = timeoutMs === 0 ? undefined : setTimeout(() => last = setImmediate(close), timeoutMs)
  const stopTimer = (): void => {
    clearTimeout(timer)
    clearImmediate(last)
  }
  let seen: Buffer = Buffer.alloc(0)
  const look = (chunk: Buffer): void => {
    seen = seen.length === 0 ? chunk : Buffer.concat([seen, chunk])
    const length = Math.min(seen.length, preface.length)
    const matches = preface.compare(seen, 0, length, 0, length) === 0
    if (matches && length < preface.length) return
    stopTimer()
    socket.off("data", look).off("end", close).off("close", stopTimer).pause().unshift(seen)
    decided(matches)
    socket.off("error", close)
  }
  socket.on("error", close).on("end", close).on("close", stopTimer).on("data", look)
}

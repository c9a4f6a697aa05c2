import type { Readable } from "node:stream"

/**
 * Lets a flowing stream emit each chunk that its source pushes, and do nothing else. Node's own `push` also schedules
 * a tick to ask the source for more, which neither a socket nor an SSH channel needs: both push until told to stop.
 * A chunk that has to wait is left to the stream, and so is everything from its end on. `arrived` hears of each chunk.
 */
export const emitAtOnce = (stream: Readable, arrived?: () => void): void => {
  const push = stream.push.bind(stream)
  let hasEnded = false
  stream.push = (chunk: Buffer | null): boolean => {
    arrived?.()
    hasEnded ||= chunk === null
    if (hasEnded || stream.readableFlowing !== true || stream.readableLength > 0) return push(chunk)
    stream.emit("data", chunk)
    return true
  }
}

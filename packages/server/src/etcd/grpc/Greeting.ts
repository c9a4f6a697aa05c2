/**
 * Looks at the first request of a connection before Node does, to find the clients whose authority must be mended
 * (`Authority.ts`). Their connections go through a filter, and so do those whose first request is late. Node reads all
 * others directly, which is faster.
 *
 * Go's client sends no request before it has the server's settings. So it gets empty ones from here, and their
 * acknowledgement is hidden from Node, which sends the real ones later.
 */
import { Duplex } from "node:stream"
import { mendAuthority } from "./Authority.ts"

const prefaceBytes = 24
const headBytes = 9
const frameType = { headers: 1, settings: 4, ping: 6 } as const
const flag = { acknowledgement: 0x1, padded: 0x8, priority: 0x20 } as const
const emptySettings = Buffer.from([0, 0, 0, frameType.settings, 0, 0, 0, 0, 0])

/** A longer frame of headers is left as it is. */
const maxHeadersBytes = 16 * 1024
/** A connection is passed on after this many bytes, or if it has made no request in this time. */
const maxHeldBytes = 32 * 1024
const maxWaitMs = 1000

/** Mends the frames that a client sends after its preface, cut anywhere. */
class FrameFilter {
  /** True once there was a frame that Node must answer. */
  hasRequest = false
  hasHeaders = false
  hasMended = false
  isAcknowledged = false
  /** The beginning of a frame that is needed whole. */
  rest: Buffer = Buffer.alloc(0)
  /** The bytes that are left of a frame that passes unchanged. */
  #passing = 0

  filter(chunk: Buffer): Array<Buffer> {
    const out: Array<Buffer> = []
    let bytes = this.rest.length === 0 ? chunk : Buffer.concat([this.rest, chunk])
    const take = (length: number): Buffer => {
      const taken = bytes.subarray(0, length)
      bytes = bytes.subarray(length)
      return taken
    }
    while (bytes.length >= (this.#passing > 0 ? 1 : headBytes)) {
      if (this.#passing > 0) {
        out.push(take(this.#passing))
        this.#passing -= out.at(-1)!.length
        continue
      }
      const [length, type, flags] = [bytes.readUIntBE(0, 3), bytes[3], bytes[4]!]
      if (type === frameType.settings && flags === flag.acknowledgement && length === 0 && !this.isAcknowledged) {
        this.isAcknowledged = true
        take(headBytes)
        continue
      }
      if (type === frameType.headers && (flags & (flag.padded | flag.priority)) === 0 && length <= maxHeadersBytes) {
        if (bytes.length < headBytes + length) break
        out.push(...this.#mend(take(headBytes), take(length)))
      } else this.#passing = headBytes + length
      this.hasHeaders ||= type === frameType.headers
      this.hasRequest ||= this.hasHeaders || type === frameType.ping
    }
    this.rest = bytes
    return out
  }

  #mend(head: Buffer, block: Buffer): Array<Buffer> {
    const mended = mendAuthority(block)
    if (mended === block) return [head, block]
    this.hasMended = true
    const shorter = Buffer.from(head)
    shorter.writeUIntBE(mended.length, 0, 3)
    return [shorter, mended]
  }
}

const throughFilter = (socket: Duplex, filter: FrameFilter, first: Buffer): Duplex => {
  const filtered = new Duplex({
    read: () => void socket.resume(),
    write: (chunk: Buffer, _, done) => void socket.write(chunk, done),
    final: (done) => void socket.end(done),
    destroy: (error, done) => {
      socket.destroy()
      done(error)
    }
  })
  filtered.push(first)
  socket.on("data", (chunk: Buffer) => {
    const bytes = Buffer.concat(filter.filter(chunk))
    if (bytes.length > 0 && !filtered.push(bytes)) socket.pause()
  })
  socket.on("end", () => filtered.push(null)).on("error", () => filtered.destroy()).on(
    "close",
    () => filtered.destroy()
  )
  return filtered
}

/** Takes a paused socket whose preface is unread. Calls `ready` with the stream that Node is to read. */
export const greet = (socket: Duplex, ready: (stream: Duplex) => void): void => {
  let held: Buffer = Buffer.alloc(0)
  let filter: FrameFilter | null = null
  let isWriting = false
  let isPassedOn = false
  const close = (): void => void socket.destroy()
  const stopTimer = (): void => clearTimeout(timer)
  const passOn = (): void => {
    if (isPassedOn || socket.destroyed) return
    isPassedOn = true
    stopTimer()
    socket.off("data", look).off("end", close).off("close", stopTimer).pause()
    // Node must not take over a socket in the middle of a write that it has not made.
    if (filter !== null && (filter.hasMended || !filter.hasHeaders || !filter.isAcknowledged || isWriting)) {
      ready(throughFilter(socket, filter, held))
    } else {
      socket.unshift(filter === null ? held : Buffer.concat([held, filter.rest]))
      ready(socket)
    }
    socket.off("error", close)
  }
  const look = (chunk: Buffer): void => {
    held = Buffer.concat([held, ...filter?.filter(chunk) ?? [chunk]])
    if (filter === null) {
      if (held.length < prefaceBytes + headBytes) return
      // Go's client begins with empty settings, and hardly any other does.
      if (emptySettings.compare(held, prefaceBytes, prefaceBytes + headBytes) !== 0) return passOn()
      isWriting = true
      socket.write(emptySettings, () => isWriting = false)
      filter = new FrameFilter()
      held = Buffer.concat([held.subarray(0, prefaceBytes), ...filter.filter(held.subarray(prefaceBytes))])
    }
    if ((filter.hasRequest && filter.isAcknowledged) || held.length > maxHeldBytes) passOn()
  }
  // After a pause of this process, the bytes that have arrived meanwhile are read first.
  const timer = setTimeout(() => setImmediate(passOn), maxWaitMs)
  socket.on("error", close).on("end", close).on("close", stopTimer).on("data", look).resume()
}

/**
 * Floods one port with unauthenticated connections at a fixed rate. It keeps up to HELD of them open, unless the server
 * closes them. None completes a key exchange.
 *
 *   node tests/chaos/network/flooder.ts HOST PORT PER-SECOND HELD SOURCE…
 */
import { connect, type Socket } from "node:net"

const [host = "", port = "", perSecond = "", held = "", ...sources] = process.argv.slice(2)

/** Each connection sends nothing, a version line, or a version line and an unfinished list of algorithms. */
const openings = [
  null,
  Buffer.from("SSH-2.0-stranger\r\n"),
  Buffer.concat([Buffer.from("SSH-2.0-stranger\r\n"), Buffer.from([0, 0, 4, 0, 8, 20]), Buffer.alloc(200, 7)])
]

const open = new Set<Socket>()
const counts = { made: 0, closed: 0, peak: 0 }

const openConnection = (): void => {
  const number = counts.made++
  const socket = connect({ host, port: Number(port), localAddress: sources[number % sources.length] })
  open.add(socket)
  socket.on("connect", () => {
    const opening = openings[number % openings.length]
    if (opening !== null && opening !== undefined) socket.write(opening)
  })
  socket.on("error", () => undefined)
  socket.on("close", () => {
    if (open.delete(socket)) counts.closed++
  })
  socket.resume()
  counts.peak = Math.max(counts.peak, open.size)
  if (open.size <= Number(held)) return
  for (const oldest of open) {
    open.delete(oldest)
    oldest.destroy()
    break
  }
}

/** The rate is computed from the start, so late timers do not lower it. */
const began = performance.now()
setInterval(() => {
  const due = (performance.now() - began) / 1000 * Number(perSecond)
  while (counts.made < due) openConnection()
}, 10)
process.on("message", () => process.send?.(counts))
process.on("disconnect", () => process.exit())

/** A meeting on its channel: one line of request, one line of reply. */
import type { Duplex } from "node:stream"

/** The longest line. The largest one is a membership of 15 voters with RSA keys, twice. */
const maxLineBytes = 256 * 1024

/** Reads one line from a channel, and calls `done` once: with the line, or with null if the channel fails first. */
export const readLine = (channel: Duplex, done: (line: string | null) => void): void => {
  const chunks: Array<Buffer> = []
  let bytes = 0
  let isOver = false
  const end = (line: string | null) => {
    if (!isOver) done(line)
    isOver = true
  }
  channel.on("error", () => end(null))
  channel.on("close", () => end(null))
  channel.on("data", (chunk: Buffer) => {
    if (isOver) return
    const lineFeed = chunk.indexOf(0x0a)
    chunks.push(lineFeed < 0 ? chunk : chunk.subarray(0, lineFeed))
    bytes += chunk.length
    if (bytes > maxLineBytes) end(null)
    else if (lineFeed >= 0) end(Buffer.concat(chunks).toString("utf8"))
  })
}

/** Sends a text as one line, whatever characters it has. */
export const writeLine = (channel: Duplex, text: string): void => {
  if (channel.writable) channel.write(`${Buffer.from(text).toString("base64")}\n`)
}

export const decodeLine = (line: string): string => Buffer.from(line, "base64").toString("utf8")

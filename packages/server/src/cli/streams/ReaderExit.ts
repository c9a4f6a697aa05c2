/** Detects that the reader of a pipe or socket has exited, without writing data to it. */
import { Effect, Result } from "effect"
import { closeSync, constants, openSync, writeSync } from "node:fs"
import { Socket } from "node:net"
import { statFile } from "./SameFile.ts"

const pollMs = 250

/** An empty write to a local socket fails once the other side is closed. To a pipe, it always succeeds. */
const awaitSocketClosed = Effect.fnUntraced(function*(descriptor: number): Effect.fn.Return<void> {
  const probe = () => Result.try(() => writeSync(descriptor, new Uint8Array(0)))
  while (true) {
    yield* Effect.sleep(pollMs)
    const result = probe()
    if (Result.isFailure(result) && (result.failure as NodeJS.ErrnoException).code === "EPIPE") return
  }
})

interface TcpBinding {
  readonly TCP: new(type: number) => { readonly open: (descriptor: number) => number }
  readonly constants: { readonly SOCKET: number }
}

/**
 * Linux flags an error on a pipe without readers, but Node has no `poll`, and does not watch a write-only pipe. It does
 * watch any descriptor that is opened as a TCP handle. The read that follows the flag fails, which closes the socket.
 */
const watchPipe = (descriptor: number): Socket | undefined => {
  const { TCP, constants: { SOCKET } } = (process as unknown as { binding: (name: string) => TcpBinding })
    .binding("tcp_wrap")
  const handle = new TCP(SOCKET)
  // The event loop allows one handle for each descriptor.
  const copy = openSync(`/proc/self/fd/${descriptor}`, constants.O_WRONLY | constants.O_NONBLOCK)
  if (handle.open(copy) !== 0) {
    closeSync(copy)
    return undefined
  }
  return new Socket({ handle, readable: true, writable: false } as object).on("error", () => undefined).resume()
}

const awaitPipeClosed = (descriptor: number): Effect.Effect<void> =>
  Effect.callback((resume) => {
    const opened = Result.try(() => watchPipe(descriptor))
    // A named pipe without readers cannot be opened. After any other failure, the next write detects the exit.
    if (Result.isFailure(opened)) {
      return (opened.failure as NodeJS.ErrnoException).code === "ENXIO" ? resume(Effect.void) : undefined
    }
    const socket = opened.success?.once("close", () => resume(Effect.void))
    return Effect.sync(() => void socket?.destroy())
  })

/** Completes once nothing can read from `descriptor` any more. Never completes if that cannot be detected. */
export const awaitReaderExit = (descriptor: number | undefined): Effect.Effect<void> =>
  Effect.suspend(() => {
    const stats = statFile(descriptor)
    if (descriptor === undefined || stats === undefined) return Effect.never
    if (stats.isSocket()) return awaitSocketClosed(descriptor)
    return stats.isFIFO() && process.platform === "linux" ? awaitPipeClosed(descriptor) : Effect.never
  })

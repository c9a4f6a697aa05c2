/** The TCP connection below the channels of one SSH connection. ssh2 itself writes to it without backpressure. */
import type { Socket } from "node:net"

/** After this time without data, the operating system checks whether the other end is still there. */
const keepAliveMs = 30_000

export class Carrier {
  private readonly socket: Socket
  private readonly writers = new Set<() => void>()
  private readonly users = new Set<object>()
  private isHeld = false

  constructor(socket: Socket) {
    this.socket = socket
    socket.setKeepAlive(true, keepAliveMs).on("drain", () => this.proceed())
  }

  private get hasRoom(): boolean {
    return !this.isHeld && !this.socket.writableNeedDrain
  }

  /** Calls `write` as soon as the connection has room. The returned function cancels that. */
  whenReady(write: () => void): () => void {
    if (this.hasRoom) write()
    else this.writers.add(write)
    return () => void this.writers.delete(write)
  }

  /** Holds writes back during a key exchange, in which ssh2 would queue them without a limit. */
  hold(isHeld: boolean): void {
    this.isHeld = isHeld
    this.proceed()
  }

  /** The connection keeps the process alive only while it has a user. */
  use(user: object, isUsing: boolean): void {
    if (isUsing) this.users.add(user)
    else this.users.delete(user)
    if (this.users.size > 0) this.socket.ref()
    else this.socket.unref()
  }

  private proceed(): void {
    for (const write of this.writers) {
      if (!this.hasRoom) return
      this.writers.delete(write)
      write()
    }
  }
}

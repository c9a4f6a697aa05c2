/** Carries binary messages in both directions, in order: a WebSocket, or a port to another thread. */
export interface Channel {
  /** The channel may keep `message` until it calls `written`. */
  send(message: Uint8Array, written?: () => void): void
  /** To be called once, in the turn in which the channel is handed over. `onClose` is not called after `close`. */
  listen(onMessage: (message: Uint8Array) => void, onClose: (detail: string) => void): void
  /** An open channel keeps the process alive only while it is held. */
  hold(isHeld: boolean): void
  close(): void
}

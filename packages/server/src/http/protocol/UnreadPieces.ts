/**
 * Limits the large pieces of endless streams that clients have not read yet. Each stream has one, but that can be a
 * revision of 20 MiB, and there can be thousands of streams.
 */
import type { ServerResponse } from "node:http"
import { hangUp } from "./Replies.ts"

/** Pieces up to this size are always sent. */
const smallBytes = 64 * 1024

export class UnreadPieces {
  readonly #limit: number
  readonly #timeoutMs: number
  /** The oldest is first. */
  readonly #pieces = new Map<ServerResponse, { readonly bytes: number; readonly sinceMs: number }>()
  #bytes = 0

  /** At `limit` bytes, clients that have not read their piece for `timeoutMs` are disconnected. */
  constructor(limit: number, timeoutMs: number) {
    this.#limit = limit
    this.#timeoutMs = timeoutMs
  }

  /** Counts a piece until it is released. Returns false if there is no room for it. */
  hold(response: ServerResponse, bytes: number): boolean {
    if (bytes <= smallBytes) return true
    const now = performance.now()
    for (const [other, { sinceMs }] of this.#pieces) {
      if (this.#bytes < this.#limit) break
      if (now - sinceMs < this.#timeoutMs) return false
      this.release(other)
      hangUp(other)
    }
    this.#pieces.set(response, { bytes, sinceMs: now })
    this.#bytes += bytes
    return true
  }

  release(response: ServerResponse): void {
    this.#bytes -= this.#pieces.get(response)?.bytes ?? 0
    this.#pieces.delete(response)
  }
}

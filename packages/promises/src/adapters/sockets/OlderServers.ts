/**
 * Knows whether servers of 0.4.0 may be listening. They read and write one key for each namespace, whose value is a
 * single message. Their heartbeats keep those keys from expiring, so a server that starts can see them at once.
 */
import type { AdapterStore } from "../Opening.ts"

/** The ttl of all keys with messages. */
export const messageTtlMs = 60_000

/** The key of all batches, below the prefix. No namespace has this key, since `toKeyPart` escapes the `#`. */
export const batchKeyPart = "#all"

export class OlderServers {
  /** Resolves when `arePresent` can be trusted. It never rejects. */
  searched: Promise<void> = Promise.resolve()
  readonly #kv: AdapterStore
  readonly #prefix: string
  readonly #goneAfterMs: number
  #silentMs = Infinity

  constructor(kv: AdapterStore, prefix: string, heartbeatTimeoutMs: number) {
    this.#kv = kv
    this.#prefix = prefix
    this.#goneAfterMs = Math.max(messageTtlMs, heartbeatTimeoutMs)
  }

  get arePresent(): boolean {
    return this.#silentMs <= this.#goneAfterMs
  }

  /** Keys in deeper folders belong to an adapter with a longer prefix. */
  isNamespaceKey(key: string): boolean {
    return key !== this.#prefix + batchKeyPart && !key.includes("/", this.#prefix.length)
  }

  /** Looks for their keys. If that fails, they count as present, since all servers can read single messages. */
  search(): void {
    this.searched = this.#kv.list({ prefix: this.#prefix, keysOnly: true }).then(({ entries, more }) => {
      if (more || entries.some(({ key, ttl }) => this.isNamespaceKey(key) && ttl === messageTtlMs)) this.noteMessage()
    }, () => this.noteMessage())
  }

  noteMessage(): void {
    this.#silentMs = 0
  }

  /** Only time in which the store has worked may count, because an outage silences all servers. */
  noteSilence(ms: number): void {
    this.#silentMs += ms
  }
}

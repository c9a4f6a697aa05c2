/** The two forms of a stream of watches: events for browsers, and lines of JSON. */
import { typeOf, watchFailedText, watchText } from "@distkv/client/internal"
import type { ServiceError, WatchMessage, WatchOptions, WatchRange } from "@distkv/core"

/** A watch that a client has asked for. */
export interface Asked {
  /** Null if the stream has only one watch. */
  readonly id: string | null
  readonly range: WatchRange
  readonly options: WatchOptions
}

/** Writes messages and a final failure. */
export interface Writer {
  readonly contentType: string
  readonly message: (message: WatchMessage, asked: Asked) => string
  readonly failed: (error: ServiceError, id: string | null) => string
}

export const lines: Writer = {
  contentType: "application/x-ndjson",
  message: (message, { id }) => `${watchText(message, id)}\n`,
  failed: (error, id) => `${watchFailedText(error, id)}\n`
}

/** The revision up to which everything was delivered. A watch that begins elsewhere has delivered what is before. */
const deliveredUpTo = ({ _tag, revision }: WatchMessage, { sinceRevision }: WatchOptions): number =>
  _tag === "Started" && sinceRevision !== undefined ? sinceRevision - 1 : revision

/**
 * Browsers send the last `id` when they connect again. A page of entries has none, because it is not all, and neither
 * has a message of a shared stream, whose other watches may be behind.
 */
export const events: Writer = {
  contentType: "text/event-stream",
  message: (message, { id, options }) => {
    const place = message._tag === "Present" || id !== null ? "" : `id: ${deliveredUpTo(message, options)}\n`
    return `event: ${typeOf(message)}\n${place}data: ${watchText(message, id)}\n\n`
  },
  failed: (error, id) => `event: failed\ndata: ${watchFailedText(error, id)}\n\n`
}

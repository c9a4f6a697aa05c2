/** The two forms of a stream of watches: events for browsers, and lines of JSON. */
import { typeOf, watchFailedText, watchText } from "@distkv/client/internal"
import type { ServiceError, WatchMessage, WatchOptions, WatchRange } from "@distkv/core"
import { eventHeartbeat } from "../serving/OpenAnswer.ts"

/** A watch that a client has asked for. */
export interface Asked {
  /** Null if the stream has only one watch. */
  readonly id: string | null
  readonly range: WatchRange
  readonly options: WatchOptions
  /** The last revision that the client has seen, if it resumes a stream. */
  readonly resumedAt?: number | undefined
}

/** Writes messages and a final failure. */
export interface Writer {
  readonly contentType: string
  /** Lines of JSON have none, because their readers parse each line. They can ask for progress instead. */
  readonly heartbeat?: string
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
 * has a message of a shared stream, whose other watches may be behind. Nor has a watch that begins in the future:
 * no revision that exists would resume it.
 */
export const events: Writer = {
  contentType: "text/event-stream",
  heartbeat: eventHeartbeat,
  message: (message, { id, options }) => {
    const isAhead = message.revision < (options.sinceRevision ?? 0) - 1
    const place = message._tag === "Present" || id !== null || isAhead ? "" : `id: ${deliveredUpTo(message, options)}\n`
    return `event: ${typeOf(message)}\n${place}data: ${watchText(message, id)}\n\n`
  },
  failed: (error, id) => `event: failed\ndata: ${watchFailedText(error, id)}\n\n`
}

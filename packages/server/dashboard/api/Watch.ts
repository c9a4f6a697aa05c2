/** Reads a watch with `fetch`, because `EventSource` cannot send a token. */
import type { Entry, WatchMessage } from "../model/Wire.ts"
import { noAnswer, type Query, Refused, send } from "./Http.ts"

export type Message = Exclude<WatchMessage, { type: "failed" }>

export interface Change {
  readonly revision: number
  readonly type: "put" | "delete" | "expire"
  readonly key: string
  /** Null unless the type is `put`. */
  readonly entry: Entry | null
}

export const changesOf = (message: Message): ReadonlyArray<Change> =>
  (message.type === "changes" ? message.events : []).map((event) => ({
    revision: Number(message.revision),
    type: event.type,
    ...event.type === "put" ? { key: event.entry.key, entry: event.entry } : { key: event.key, entry: null }
  }))

/** Every watch asks for `progress`, so a longer silence means that the connection is dead. */
const silenceMs = 30_000

/** The messages of one connection. It ends only by throwing, or when the caller leaves the loop. */
export async function* watch(
  query: Query & { readonly progress: string },
  signal: AbortSignal
): AsyncGenerator<Message> {
  const stop = new AbortController()
  let timer = setTimeout(() => stop.abort(), silenceMs)
  try {
    const options = { headers: { accept: "application/x-ndjson" }, signal: AbortSignal.any([signal, stop.signal]) }
    const reader = (await send("v1/watch", query, options)).body!.pipeThrough(new TextDecoderStream()).getReader()
    for (let rest = "";;) {
      const { value = noAnswer("the stream has ended") } = await reader.read().catch(noAnswer)
      clearTimeout(timer)
      timer = setTimeout(() => stop.abort(), silenceMs)
      const lines = value.split("\n")
      lines[0] = rest + lines[0]
      rest = lines.pop() ?? ""
      for (const line of lines) {
        const message = JSON.parse(line) as WatchMessage
        if (message.type === "failed") throw new Refused(message.problem)
        yield message
      }
    }
  } finally {
    clearTimeout(timer)
    stop.abort()
  }
}

/**
 * A watcher of one node. It follows all changes over HTTP, and after each loss continues with the revision after the
 * last one that it has seen.
 */
import { type IncomingMessage, request } from "node:http"
import { createInterface } from "node:readline"
import { setTimeout as sleep } from "node:timers/promises"
import { nowMicros } from "../run/Waiting.ts"
import type { Seen, SeenRevision } from "./Protocol.ts"

/** Changes are handed over this often, in milliseconds. */
const handOverMs = 25
/** A stream without a message for this long is given up: a stopped node says nothing. */
const silenceMs = 3000
const pauseMs = 100
/** Longer values are ballast and are not compared. */
const longestValue = 100

interface MessageJson {
  readonly type: "started" | "changes" | "progress" | "failed"
  readonly revision: string
  readonly events: ReadonlyArray<{
    readonly type: "put" | "delete" | "expire"
    readonly key?: string
    readonly entry: { readonly key: string; readonly value: string }
  }>
  readonly problem: { readonly code: string; readonly detail: string }
}

const revisionOf = ({ events, revision }: MessageJson): SeenRevision => ({
  revision: Number(revision),
  at: nowMicros(),
  changes: events.map(({ entry, key, type }) => {
    if (type === "expire") return { key: key ?? "", value: null, expired: true }
    if (type === "delete") return { key: key ?? "", value: null }
    const value = Buffer.from(entry.value, "base64")
    return { key: entry.key, value: value.length > longestValue ? "" : value.toString("utf8") }
  })
})

const open = (base: string, since: number | null): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const from = since === null ? "" : `&sinceRevision=${since}`
    const sent = request(new URL(`/v1/watch?all=true&progress=500ms${from}`, base), {
      headers: { Accept: "application/x-ndjson" },
      agent: false
    })
    sent.setTimeout(silenceMs, () => sent.destroy(new Error("silence")))
    sent.once("response", resolve)
    sent.on("error", reject)
    sent.end()
  })

/** Watches the node at `base` for as long as this process lives, and hands over what it sees. */
export const watch = async (base: () => string | null, handOver: (seen: Seen) => void): Promise<void> => {
  let last: number | null = null
  let revisions: Array<SeenRevision> = []
  setInterval(() => {
    if (revisions.length > 0) handOver({ revisions })
    revisions = []
  }, handOverMs)
  const take = (message: MessageJson): void => {
    if (message.type === "started" && last === null) handOver({ after: last = Number(message.revision), revisions: [] })
    if (message.type === "failed") throw new Error(message.problem.code)
    if (message.type !== "changes") return
    const seen = revisionOf(message)
    revisions.push(seen)
    last = seen.revision
  }
  while (true) {
    const at = base()
    try {
      if (at !== null) {
        const response = await open(at, last === null ? null : last + 1)
        if (response.statusCode === 410) {
          return handOver({ revisions: [], problem: `the events after revision ${last} are gone` })
        }
        if (response.statusCode === 200) {
          for await (const line of createInterface({ input: response })) take(JSON.parse(line) as MessageJson)
        } else response.resume()
      }
    } catch {
      // The node was lost, or a line was cut. The next stream begins after the last whole revision.
    }
    await sleep(pauseMs)
  }
}

/**
 * Watches all changes on one node over HTTP. After a lost connection, it resumes with the next revision. If that is
 * compacted, it starts again at the present, and `WatchAudit` judges the gap.
 */
import { nowMicros } from "@distkv/harness"
import { type IncomingMessage, request } from "node:http"
import { createInterface } from "node:readline"
import { setTimeout as sleep } from "node:timers/promises"
import type { Seen, SeenRevision } from "./Protocol.ts"

/** The interval at which changes are reported. */
const reportMs = 25
/** A stream is dropped after this much silence, since a paused node does not close it. */
const silenceMs = 3000
const pauseMs = 100
/** Longer values are ballast and are not compared. */
const maxValueBytes = 100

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

const decodeRevision = ({ events, revision }: MessageJson): SeenRevision => ({
  revision: Number(revision),
  at: nowMicros(),
  changes: events.map(({ entry, key, type }) => {
    if (type === "expire") return { key: key ?? "", value: null, expired: true }
    if (type === "delete") return { key: key ?? "", value: null }
    const value = Buffer.from(entry.value, "base64")
    return { key: entry.key, value: value.length > maxValueBytes ? "" : value.toString("utf8") }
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

/** Watches the node at `base` until this process ends, and reports what it sees. */
export const watch = async (base: () => string | null, report: (seen: Seen) => void): Promise<void> => {
  let last: number | null = null
  let revisions: Array<SeenRevision> = []
  const flush = (): void => {
    if (revisions.length > 0) report({ revisions })
    revisions = []
  }
  setInterval(flush, reportMs)
  const handle = (message: MessageJson): void => {
    if (message.type === "started" && last === null) {
      flush()
      last = Number(message.revision)
      report({ started: { after: last, at: nowMicros() }, revisions: [] })
    }
    if (message.type === "failed") throw new Error(message.problem.code)
    if (message.type !== "changes") return
    const seen = decodeRevision(message)
    revisions.push(seen)
    last = seen.revision
  }
  while (true) {
    const at = base()
    try {
      if (at !== null) {
        const response = await open(at, last === null ? null : last + 1)
        if (response.statusCode === 410) last = null
        if (response.statusCode === 200) {
          for await (const line of createInterface({ input: response })) handle(JSON.parse(line) as MessageJson)
        } else response.resume()
      }
    } catch (error) {
      if (error instanceof TypeError) throw error
      // The node failed, or a line was cut off. The next stream begins after the last complete revision.
    }
    await sleep(pauseMs)
  }
}

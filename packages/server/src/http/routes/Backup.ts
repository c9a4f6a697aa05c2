/** `GET /v1/snapshot`: a consistent copy of the store, as a stream in the format of snapshots. */
import { Overloaded } from "@distkv/core"
import { Result } from "effect"
import { checkNames, timeoutOf } from "../protocol/Parameters.ts"
import { refuseStream } from "../serving/OpenAnswer.ts"
import type { Rows, Serve } from "../serving/Route.ts"
import { sendStream } from "../serving/StreamedAnswer.ts"

/** The limit for concurrent copies, each of which is a file as large as the store. */
const copiesMost = 2

const allowed: ReadonlySet<string> = new Set(["timeout"])

/** Streams the copy. If it fails halfway, the trailer is missing, which shows that the copy is incomplete. */
const serve: Serve = ({ operation }, serving, request, response, _path, query) => {
  const timeoutMs = Result.flatMap(checkNames(query, allowed), () => timeoutOf(query))
  if (Result.isFailure(timeoutMs)) return refuseStream(serving, response, operation, timeoutMs.failure)
  if (serving.state.copies >= copiesMost) {
    const message = `this node is already sending ${copiesMost} snapshots; try again later`
    return refuseStream(serving, response, operation, new Overloaded({ message, retryAfterMs: 1000 }))
  }
  serving.state.copies++
  const options = timeoutMs.success === undefined ? {} : { timeout: timeoutMs.success }
  sendStream(serving, request, response, {
    operation,
    pieces: serving.kv.snapshot(options),
    headers: () =>
      "Content-Type: application/octet-stream\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n" +
      serving.view.headers(),
    ended: () => {
      serving.state.copies--
    }
  })
}

export const backup: Rows<"backup"> = { snapshot: { operation: "snapshot", rights: "admin", serve } }

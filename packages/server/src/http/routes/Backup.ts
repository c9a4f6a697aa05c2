/** `GET /v1/snapshot`: a consistent copy of the store, as a stream in the format of snapshots. */
import { Result } from "effect"
import { auditBackup } from "../../access/Audit.ts"
import { checkNames, timeoutOf } from "../protocol/Parameters.ts"
import { streamHeaders } from "../serving/OpenAnswer.ts"
import type { Rows, Serve } from "../serving/Route.ts"
import { sendStream } from "../serving/StreamedAnswer.ts"

const allowed: ReadonlySet<string> = new Set(["timeout"])

/** Streams the copy. If it fails halfway, the trailer is missing, which shows that the copy is incomplete. */
const serve: Serve = (exchange, _target, query) => {
  const { serving: { caller, kv, view }, ticket } = exchange
  const timeoutMs = Result.flatMap(checkNames(query, allowed), () => timeoutOf(query))
  if (Result.isFailure(timeoutMs)) return exchange.fail(timeoutMs.failure)
  const full = ticket.take("backups", 1)
  if (full !== null) return exchange.fail(full)
  sendStream(exchange, {
    pieces: auditBackup(caller, kv.snapshot(timeoutMs.success === undefined ? {} : { timeout: timeoutMs.success })),
    headers: () => `Content-Type: application/octet-stream\r\n${streamHeaders}${view.headers()}`
  })
}

export const backup: Rows<"backup"> = { snapshot: { operation: "snapshot", rights: "admin", serve } }

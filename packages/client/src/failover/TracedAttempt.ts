/** Makes a span for one attempt at one node. It names the call, but no key. */
import { httpStatusOf, type Spans, writeTraceparent } from "@distkv/core/internal/contract"
import type { Tracer } from "effect"
import type { Attempt } from "../calls/Link.ts"

/** Returns the attempt to give to the link. */
export const traceAttempt = (
  spans: Spans,
  parent: Tracer.AnySpan | undefined,
  name: string,
  url: string,
  attempt: Attempt
): Attempt => {
  const span = spans.start("distkv.request", parent, "client")
  let isOver = false
  const end = (status: number | undefined, error?: string) => {
    if (isOver) return
    isOver = true
    const known = { "distkv.call": name, "distkv.endpoint": url }
    spans.end(span, status === undefined ? known : { ...known, "http.response.status_code": status }, error)
  }
  const traced: Attempt = {
    timeoutMs: attempt.timeoutMs,
    idempotencyKey: attempt.idempotencyKey,
    traceparent: writeTraceparent(span),
    get isSent() {
      return attempt.isSent
    },
    set isSent(isSent) {
      attempt.isSent = isSent
    },
    abandon: null,
    succeed: (result) => {
      end(200)
      attempt.succeed(result)
    },
    fail: (error) => {
      const status = httpStatusOf(error)
      // An absent key and a failed condition are normal answers.
      end(status, status === 404 || status === 412 ? undefined : String(status))
      attempt.fail(error)
    },
    lose: (detail) => {
      end(undefined, "NoReply")
      attempt.lose(detail)
    }
  }
  attempt.abandon = () => {
    end(undefined)
    traced.abandon?.()
  }
  return traced
}

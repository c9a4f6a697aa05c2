/** Health checks and metrics. */
import { Effect } from "effect"
import * as Prometheus from "../metrics/Prometheus.ts"
import { type Answer, jsonAnswer, noCache } from "../protocol/Answer.ts"
import { wantsJson } from "../protocol/Negotiation.ts"
import type { Rows } from "../serving/Route.ts"
import * as Health from "./Health.ts"

const plain = (body: string, contentType = "text/plain; charset=utf-8"): Answer => ({
  status: 200,
  headers: `Content-Type: ${contentType}\r\n${noCache}`,
  body
})

const probeAnswer = ({ ok, text }: Health.Probe): Answer => {
  const answer = plain(text)
  return ok ? answer : { ...answer, status: 503, headers: `${answer.headers}Retry-After: 1\r\n` }
}

export const operations: Rows<"operations"> = {
  livez: {
    operation: null,
    rights: "public",
    local: true,
    probe: true,
    call: (shared) => Effect.sync(() => probeAnswer(Health.live(shared)))
  },
  readyz: {
    operation: null,
    rights: "public",
    local: true,
    probe: true,
    call: (shared, { query: { verbose } }) =>
      // Clients find the leader by these headers.
      Effect.map(Health.ready(shared, verbose !== undefined && verbose !== "false"), (probe) => {
        const answer = probeAnswer(probe)
        return { ...answer, headers: answer.headers + shared.view.headers() }
      })
  },
  metrics: {
    operation: "other",
    rights: "read",
    local: true,
    call: Effect.fnUntraced(function*({ backend, kv, metrics, sample, view }, { request }) {
      const node = yield* kv.metrics
      if (wantsJson(request.headers["accept"])) {
        return jsonAnswer(JSON.stringify(node), `Vary: Accept\r\n${view.headers()}`)
      }
      const page = Prometheus.render(yield* kv.status, node, metrics, yield* sample, backend.durations)
      return plain(page, Prometheus.prometheusType)
    })
  }
}

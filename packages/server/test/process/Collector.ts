/** A small OTLP/HTTP collector on loopback, which keeps the spans that it receives as JSON. */
import { Effect, type Scope } from "effect"
import type { OtlpTracer } from "effect/observability"
import { createServer, type IncomingHttpHeaders } from "node:http"
import type { AddressInfo } from "node:net"

type Span = OtlpTracer.ScopeSpan["spans"][number]

export class Collector {
  url = ""
  /** A status answers every request with it, `hang` never answers, and `reset` closes the connection. */
  answer: number | "hang" | "reset" = 200
  readonly requests: Array<{ readonly url: string; readonly headers: IncomingHttpHeaders; readonly body: string }> = []

  get spans(): ReadonlyArray<Span> {
    return this.requests.flatMap(({ body }) => (JSON.parse(body) as OtlpTracer.TraceData).resourceSpans)
      .flatMap(({ scopeSpans }) => scopeSpans).flatMap(({ spans }) => spans)
  }

  /** The path to each span below a parent, such as `distkv.write@n2 > distkv.forward@n2`. */
  pathsBelow(traceId: string, parent?: string, spans = this.spans): ReadonlyArray<string> {
    return spans.filter((span) => span.traceId === traceId && span.parentSpanId === parent).flatMap((span) => {
      const node = span.attributes.find(({ key }) => key === "distkv.node.id")?.value.stringValue
      const name = `${span.name}@${node ?? "client"}`
      return [name, ...this.pathsBelow(traceId, span.spanId, spans).map((path) => `${name} > ${path}`)]
    })
  }
}

export const startCollector: Effect.Effect<Collector, never, Scope.Scope> = Effect.gen(function*() {
  const collector = new Collector()
  const server = createServer((request, response) => {
    let body = ""
    request.setEncoding("utf8").on("data", (text: string) => body += text).on("end", () => {
      collector.requests.push({ url: request.url ?? "", headers: request.headers, body })
      if (collector.answer === "reset") response.destroy()
      else if (collector.answer !== "hang") response.writeHead(collector.answer).end()
    })
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
    () => Effect.sync(() => server.close().closeAllConnections())
  )
  collector.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return collector
})

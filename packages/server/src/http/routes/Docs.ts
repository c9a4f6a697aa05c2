/** The OpenAPI document, and the page that displays it. */
import { type Answer, noCache } from "../protocol/Answer.ts"
import type { RawRow } from "../serving/Route.ts"
import { docsPage, docsPolicy, docsScript, docsStyle } from "./DocsPage.ts"
import { openApiDocument } from "./OpenApiDocument.ts"
import type { Resource } from "./RouteTable.ts"

/** A page that is made on first use. It is public: it has nothing of the cluster, and a browser sends no token. */
const page = (contentType: string, make: () => string): RawRow => {
  let answer: Answer | undefined
  return {
    operation: null,
    rights: "public",
    local: true,
    serve: (exchange) => {
      answer ??= {
        status: 200,
        headers: `Content-Type: ${contentType}\r\nContent-Security-Policy: ${docsPolicy}\r\n` +
          `X-Content-Type-Options: nosniff\r\nReferrer-Policy: no-referrer\r\n${noCache}`,
        body: Buffer.from(make())
      }
      exchange.send(answer)
    }
  }
}

export const docs = (resources: ReadonlyMap<string, Resource>): Readonly<Record<string, RawRow>> => ({
  "GET /openapi.json": page("application/json", () => JSON.stringify(openApiDocument(resources))),
  "GET /docs": page("text/html; charset=utf-8", () => docsPage),
  "GET /docs/script.js": page("text/javascript; charset=utf-8", () => docsScript),
  "GET /docs/style.css": page("text/css; charset=utf-8", () => docsStyle)
})

import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { serving } from "./Harness.ts"

describe("the interface's own description", () => {
  it.live("the OpenAPI document names every call, the hot ones included, and none that is not served", () =>
    serving(({ ask }) =>
      Effect.gen(function*() {
        const reply = yield* ask("GET /openapi.json")
        const document = JSON.parse(Buffer.from(reply.body, "latin1").toString("utf8")) as {
          readonly openapi: string
          readonly paths: Record<string, Record<string, { readonly responses: Record<string, unknown> }>>
        }
        assert.match(document.openapi, /^3\.1/)
        const calls = Object.entries(document.paths).flatMap(([path, item]) =>
          Object.keys(item).map((method) => `${method.toUpperCase()} ${path}`)
        )
        assert.sameMembers(calls, [
          "POST /v1/leases",
          "GET /v1/leases",
          "POST /v1/leases/keepalive",
          "POST /v1/leases/{id}/keepalive",
          "GET /v1/leases/{id}",
          "DELETE /v1/leases/{id}",
          "POST /v1/locks/{name}",
          "GET /v1/locks/{name}",
          "DELETE /v1/locks/{name}",
          "POST /v1/elections/{name}",
          "GET /v1/elections/{name}",
          "DELETE /v1/elections/{name}",
          "GET /v1/kv",
          "HEAD /v1/kv",
          "PUT /v1/kv",
          "DELETE /v1/kv",
          "GET /v1/kv/{key}",
          "HEAD /v1/kv/{key}",
          "PUT /v1/kv/{key}",
          "DELETE /v1/kv/{key}",
          "POST /v1/txn",
          "POST /v1/increment",
          "GET /v1/watch",
          "POST /v1/watch",
          "POST /v1/sessions",
          "GET /v1/cluster/outcome",
          "POST /v1/tokens",
          "GET /v1/tokens",
          "DELETE /v1/tokens/{name}",
          "GET /v1/whoami",
          "GET /v1/cluster",
          "GET /v1/snapshot",
          "POST /v1/cluster/members",
          "DELETE /v1/cluster/members/{id}",
          "PATCH /v1/cluster/members/{id}",
          "POST /v1/cluster/members/{id}/promote",
          "POST /v1/cluster/members/{id}/demote",
          "POST /v1/cluster/transfer",
          "POST /v1/cluster/upgrade/finish",
          "POST /v1/cluster/compact",
          "GET /livez",
          "GET /readyz",
          "GET /metrics",
          "GET /key/{key}",
          "POST /key",
          "DELETE /key/{key}"
        ])
        assert.sameMembers(
          Object.keys(document.paths["/v1/kv/{key}"]?.put?.responses ?? {}),
          ["200", "400", "401", "403", "404", "409", "410", "412", "413", "415", "429", "503", "504", "507"]
        )
        for (const method of ["get", "head"]) {
          assert.sameMembers(
            Object.keys(document.paths["/v1/kv/{key}"]?.[method]?.responses ?? {}),
            ["200", "304", "400", "401", "403", "404", "410", "429", "503", "504"]
          )
        }
      })
    ))

  it.live("the OpenAPI document names the role that each call needs", () =>
    serving(({ ask }) =>
      Effect.gen(function*() {
        const { components, paths } = JSON.parse((yield* ask("GET /openapi.json")).body)
        assert.strictEqual(components.securitySchemes.token.scheme, "bearer")
        const calls = [paths["/livez"].get, paths["/v1/kv"].head, paths["/v1/kv/{key}"].put, paths["/v1/snapshot"].get]
        const roles = calls.map(({ security }) => security[0]?.token)
        assert.deepStrictEqual(roles, [undefined, ["read"], ["write"], ["admin"]])
      })
    ))

  it.live("the page loads nothing from any other host, and its policy would not let it", () =>
    serving(({ ask }) =>
      Effect.gen(function*() {
        for (const path of ["/docs", "/docs/script.js", "/docs/style.css"]) {
          const reply = yield* ask(`GET ${path}`)
          assert.strictEqual(reply.status, 200)
          assert.notMatch(reply.body, /https?:|\/\/[a-z]/)
          assert.match(reply.headers.get("content-security-policy") ?? "", /^default-src 'none';/)
          assert.notMatch(reply.headers.get("content-security-policy") ?? "", /unsafe|https?:|\*/)
        }
        const page = (yield* ask("GET /docs")).body
        for (const [, source] of page.matchAll(/(?:src|href)="([^"]+)"/g)) {
          assert.strictEqual((yield* ask(`GET /${source}`)).status, 200, source)
        }
      })
    ))
})

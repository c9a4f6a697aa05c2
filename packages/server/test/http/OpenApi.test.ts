/** Tests the OpenAPI document with a validator, and with a client that is generated from it. */
import { assert, describe, it } from "@effect/vitest"
import { Validator } from "@seriousme/openapi-schema-validator"
import { Effect } from "effect"
import { type Document, type OpenAPIClient, OpenAPIClientAxios } from "openapi-client-axios"
import { type Ask, serving } from "./Harness.ts"
import type { RawReply } from "./RawClient.ts"

interface Described {
  readonly responses: Readonly<
    Record<string, { readonly headers?: Readonly<Record<string, { readonly required: boolean }>> }>
  >
}

const parse = (reply: RawReply) => JSON.parse(Buffer.from(reply.body, "latin1").toString("utf8")) as Document

const documentOf = (ask: Ask) => Effect.map(ask("GET /openapi.json"), parse)

const clientOf = (ask: Ask, url: string): Effect.Effect<OpenAPIClient> =>
  Effect.flatMap(
    documentOf(ask),
    (definition) =>
      Effect.promise(() =>
        new OpenAPIClientAxios({ definition, axiosConfigDefaults: { baseURL: url, validateStatus: null } }).init()
      )
  )

describe("the OpenAPI document", () => {
  it.live("is valid", () =>
    serving(({ ask }) =>
      Effect.gen(function*() {
        const document = yield* documentOf(ask)
        const result = yield* Effect.promise(() => new Validator().validate({ ...document }))
        assert.isTrue(result.valid, JSON.stringify(result).slice(0, 2000))
      })
    ))

  it.live("lets a generated client do what curl can: every key, conditions, numbers and flags", () =>
    serving(({ ask, store, url }) =>
      Effect.gen(function*() {
        const client = yield* clientOf(ask, url)
        const call = (
          operation: string,
          parameters: Readonly<Record<string, string | number | boolean>>,
          body?: unknown
        ) =>
          Effect.promise(() => {
            const method = client[operation]
            assert.isDefined(method, operation)
            return method(Object.entries(parameters).map(([name, value]) => ({ name, value: String(value) })), body)
          })
        for (const key of [".", "..", "a/b c?", "straße"]) {
          assert.strictEqual((yield* call("entries.setMany", { key }, "value")).status, 200, key)
          assert.strictEqual((yield* call("ranges.list", { key })).data.value, "dmFsdWU=", key)
        }
        assert.sameMembers([...store.entries.keys()], [".", "..", "a/b c?", "straße"])
        assert.strictEqual((yield* call("entries.setMany", { key: ".", "if-none-match": "*" }, "v")).status, 412)
        const page = yield* call("ranges.list", { limit: 2, reverse: true, keysOnly: false })
        assert.strictEqual(page.data.entries.length, 2)
        assert.isTrue(page.data.more)
        assert.strictEqual((yield* call("ranges.deleteRange", { key: "..", "if-match": '"2"' })).data.deleted, true)
        assert.strictEqual((yield* call("ranges.deleteRange", { all: true })).data.deleted, 3)
        assert.strictEqual((yield* call("original.setOriginal", {}, { a: "b" })).status, 200)
        assert.deepStrictEqual((yield* call("original.getOriginal", { key: "a" })).data, { a: "b" })
      })
    ))

  it.live("allows only the values of flags that the server accepts", () =>
    serving(({ ask }) =>
      Effect.gen(function*() {
        const { paths } = JSON.parse((yield* ask("GET /openapi.json")).body)
        const schemaOf = ({ parameters }: { parameters: Array<{ name: string; schema: unknown }> }, name: string) =>
          parameters.find((one) => one.name === name)?.schema
        for (const call of [paths["/v1/kv"].delete, paths["/v1/watch"].get]) {
          assert.deepStrictEqual(schemaOf(call, "all"), { type: "boolean", enum: [true] })
        }
        assert.deepStrictEqual(schemaOf(paths["/v1/kv"].get, "reverse"), { type: "boolean" })
      })
    ))

  it.live("names headers that are there", () =>
    serving(({ ask, store }) =>
      Effect.gen(function*() {
        store.put("k", "v", store.next())
        const { paths } = yield* documentOf(ask)
        const calls = [
          ["GET /v1/kv/k", "/v1/kv/{key}", 200],
          ["HEAD /v1/kv/k", "/v1/kv/{key}", 200],
          ["GET /v1/kv?key=k", "/v1/kv", 200],
          ["GET /v1/kv", "/v1/kv", 200],
          ["GET /v1/kv/absent", "/v1/kv/{key}", 404],
          ["PUT /v1/kv/k", "/v1/kv/{key}", 200],
          ["DELETE /v1/kv/k", "/v1/kv/{key}", 200],
          ["GET /v1/cluster", "/v1/cluster", 200],
          ["GET /livez", "/livez", 200]
        ] as const
        for (const [line, path, status] of calls) {
          const reply = yield* ask(line)
          assert.strictEqual(reply.status, status, line)
          const method = line.slice(0, line.indexOf(" ")).toLowerCase()
          const described = (paths?.[path] as Readonly<Record<string, Described>> | undefined)?.[method]
            ?.responses[status]
          assert.isDefined(described, line)
          const named = Object.entries(described?.headers ?? {})
          for (const [name, { required }] of named) {
            if (required) assert.isTrue(reply.headers.has(name.toLowerCase()), `${line}: ${name}`)
          }
          const ours = [...reply.headers.keys()].filter((name) => /^(distkv-.*|etag|vary)$/.test(name))
          assert.includeMembers(named.map(([name]) => name.toLowerCase()), ours, line)
        }
      })
    ))
})

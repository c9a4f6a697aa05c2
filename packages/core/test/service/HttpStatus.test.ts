import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServer, HttpServerRespondable } from "effect/http"
import { HttpApi, HttpApiBuilder, HttpApiEndpoint, HttpApiGroup } from "effect/http-api"
import { fileURLToPath } from "node:url"
import { inspect } from "node:util"
import { rolldown } from "rolldown"
import {
  AlreadyOpened,
  CompareFailed,
  type Entry,
  InvalidRequest,
  KeyNotFound,
  LockTimeout,
  NoLeader,
  OutcomeUnknown,
  Overloaded,
  type Revision,
  type ServiceError,
  StorageFailed,
  StorageFull
} from "../../src/index.ts"

const message = "why"

const table: ReadonlyArray<readonly [ServiceError, number, string | null]> = [
  [new InvalidRequest({ message }), 500, null],
  [new InvalidRequest({ message, tooLarge: true }), 500, null],
  [new KeyNotFound({ key: "secret", revision: 7 as Revision }), 500, null],
  [new LockTimeout({ message }), 500, null],
  [new StorageFull({ message }), 507, null],
  [new Overloaded({ message, retryAfterMs: 2500 }), 429, "3"],
  [new NoLeader({ message }), 503, "1"],
  [new OutcomeUnknown({ message }), 504, null],
  [new StorageFailed({ message: "/var/lib/secret is damaged" }), 504, null],
  [new AlreadyOpened({ directory: "/var/lib/secret" }), 503, "1"]
]

const get = (handler: (request: Request) => Promise<Response>) =>
  Effect.promise(() => handler(new Request("http://localhost/")))

/** The size of a program, in bytes, without what it has of Effect. */
const sizeOf = (program: string) =>
  Effect.promise(async () => {
    const name = "program.ts"
    const bundle = await rolldown({
      input: name,
      external: [/^effect/, /^node:/],
      plugins: [{
        name: "program",
        resolveId: (id) => id === name ? fileURLToPath(new URL(name, import.meta.url)) : null,
        load: (id) => id.endsWith(name) ? program : null
      }]
    })
    const { output } = await bundle.generate({ format: "esm", minify: true })
    await bundle.close()
    return output.reduce((sum, chunk) => sum + (chunk.type === "chunk" ? chunk.code.length : 0), 0)
  })

describe("what a program carries", () => {
  it.live("the tag alone is less than 1 KB", () =>
    Effect.gen(function*() {
      const size = yield* sizeOf('import { DistKv } from "@distkv/core"; console.log(DistKv)')
      assert.isBelow(size, 1000)
      assert.isAbove(yield* sizeOf('import { DistKvLayer } from "@distkv/core"; console.log(DistKvLayer)'), 10_000)
    }))
})

describe("errors of the store in a program's own HTTP routes", () => {
  it.live("tell of an outage by their status, are otherwise 500, and have no message", () =>
    Effect.gen(function*() {
      for (const [error, status, retryAfter] of table) {
        const { dispose, handler } = HttpRouter.toWebHandler(
          HttpRouter.add("GET", "/", Effect.die(error)),
          { disableLogger: true }
        )
        const response = yield* get(handler)
        assert.strictEqual(response.status, status, error._tag)
        assert.strictEqual(response.headers.get("retry-after"), retryAfter)
        assert.strictEqual(response.headers.get("content-type"), "application/problem+json")
        const body = yield* Effect.promise(() => response.text())
        assert.include(body, `"code":"${error._tag}"`)
        assert.notMatch(body, /why|secret/)
        yield* Effect.promise(dispose)
      }
    }))

  it.live("have their status in an HttpApi that declares them, and keep their fields", () =>
    Effect.gen(function*() {
      const endpoint = HttpApiEndpoint.get("get", "/", { success: Schema.String, error: [KeyNotFound, NoLeader] })
      const api = HttpApi.make("own").add(HttpApiGroup.make("own").add(endpoint))
      const group = HttpApiBuilder.group(api, "own", (handlers) =>
        handlers.handle("get", () =>
          Effect.fail(new NoLeader({ message }))))
      const { dispose, handler } = HttpRouter.toWebHandler(
        HttpApiBuilder.layer(api).pipe(Layer.provide([group, HttpServer.layerServices])),
        { disableLogger: true }
      )
      const response = yield* get(handler)
      assert.strictEqual(response.status, 503)
      assert.deepStrictEqual(
        yield* Effect.promise(() =>
          response.json()
        ),
        { _tag: "NoLeader", message }
      )
      yield* Effect.promise(dispose)
    }))

  it("are asked by the name that the server of this version of Effect uses, and look as they did", () => {
    const error = new NoLeader({ message })
    assert.isTrue(HttpServerRespondable.isRespondable(error))
    assert.deepStrictEqual(Object.keys(error).toSorted(), ["_tag", "applied"])
  })
})

it("CompareFailed keeps its entry through its Schema, and does not print it", () => {
  const revisions = { createRevision: 1, modRevision: 1, version: 1 }
  const current = { key: "k", value: new Uint8Array([7]), ...revisions, leaseId: null } as Entry
  const error = new CompareFailed({ current, revision: 1 as Revision })
  const copy = Schema.decodeSync(CompareFailed)(Schema.encodeSync(CompareFailed)(error))
  assert.deepStrictEqual([error.current, copy.current], [current, current])
  for (const one of [error, copy]) {
    assert.notInclude(inspect(one) + inspect(one, { customInspect: false }) + JSON.stringify(one), "value")
  }
})

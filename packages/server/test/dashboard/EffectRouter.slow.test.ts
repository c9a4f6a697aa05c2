/** The dashboard on an Effect `HttpRouter`, behind a real port and as a web handler. */
import { DistKvLayer } from "@distkv/core"
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, ManagedRuntime } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { DistKvDashboard } from "../../src/mounted/DistKvDashboard.ts"

interface App extends AsyncDisposable {
  readonly call: (target: string, request?: RequestInit) => Promise<Response>
}

const requireLogin = HttpRouter.middleware((route) =>
  HttpServerRequest.HttpServerRequest.use((request) =>
    "cookie" in request.headers ? route : Effect.succeed(HttpServerResponse.empty({ status: 401 }))
  )
)
const readBody = HttpRouter.middleware((route) =>
  HttpServerRequest.HttpServerRequest.use(({ text }) => Effect.andThen(Effect.orDie(text), route))
)

const authorize = (): boolean => true

const routes = Layer.mergeAll(
  DistKvDashboard.layer("/asking", { authorize: ({ cookies }) => Effect.succeed(cookies["user"] === "admin") }),
  DistKvDashboard.layer("/forgotten", undefined as never),
  DistKvDashboard.layer("/jobs", { authorize }),
  DistKvDashboard.layer("/admin", { authorize, access: "admin" }),
  DistKvDashboard.layer("/private", { authorize }).pipe(Layer.provide(requireLogin.layer)),
  DistKvDashboard.layer("/parsed", { authorize, access: "admin" }).pipe(Layer.provide(readBody.layer))
).pipe(Layer.provide(DistKvLayer.memory))

const headers = { "distkv-dashboard": "1" }
const quiet = { disableLogger: true, disableListenLog: true }

const starts: Record<string, () => Promise<App>> = {
  "a Node server": async () => {
    const server = createServer()
    const listener = NodeHttpServer.layer(() => server, { host: "127.0.0.1", port: 0 })
    const runtime = ManagedRuntime.make(Layer.provide(HttpRouter.serve(routes, quiet), listener))
    await runtime.context()
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    return {
      call: (target, request) => fetch(url + target, { headers, ...request }),
      [Symbol.asyncDispose]: () => runtime.dispose()
    }
  },
  "a web handler": async () => {
    const { dispose, handler } = HttpRouter.toWebHandler(routes, quiet)
    return {
      call: (target, request) => handler(new Request(`http://127.0.0.1${target}`, { headers, ...request })),
      [Symbol.asyncDispose]: dispose
    }
  }
}

describe.each(Object.entries(starts))("in %s", (_, start) => {
  it("serves only the requests that authorize admits", async () => {
    await using app = await start()
    const ask = async (path: string, cookie: string) => (await app.call(path, { headers: { cookie } })).status
    assert.strictEqual(await ask("/asking", "user=admin"), 200)
    assert.strictEqual(await ask("/asking", "user=guest"), 403)
    assert.strictEqual(await ask("/forgotten", "user=admin"), 403)
  })

  it("serves the page and changes queues, within its access and behind the login", async () => {
    await using app = await start()
    const page = await app.call("/jobs/")
    assert.include(page.headers.get("content-type"), "text/html")
    assert.include(page.headers.get("content-security-policy"), "script-src")
    assert.include(await page.text(), "data-mount=")
    const pause = "?api=dashboard/queues/pause&name=mails"
    assert.strictEqual((await app.call(`/private${pause}`, { method: "POST" })).status, 401)
    const foreign = { ...headers, origin: "http://127.0.0.1:1" }
    assert.strictEqual((await app.call(`/jobs${pause}`, { method: "POST", headers: foreign })).status, 403)
    assert.strictEqual((await app.call("/jobs?api=v1/kv&key=a")).status, 403)
    assert.strictEqual(await (await app.call(`/jobs${pause}`, { method: "POST" })).json(), "done")
    assert.include(await (await app.call("/jobs?api=dashboard/queues/queue&name=mails")).text(), '"paused":true')
  })

  it("writes and watches keys, and stores nothing if a middleware has taken the value", async () => {
    await using app = await start()
    const put = "?api=v1/kv&method=PUT&key=greeting"
    const watch = await app.call("/admin?api=v1/watch&prefix=g")
    assert.isTrue((await app.call(`/admin${put}`, { method: "POST", body: "hello" })).ok)
    let events = ""
    for await (const text of watch.body!.pipeThrough(new TextDecoderStream())) {
      if ((events += text).includes("greeting")) break
    }
    assert.include(events, btoa("hello"))
    assert.strictEqual((await app.call(`/parsed${put}`, { method: "POST", body: "other" })).status, 400)
    assert.include(await (await app.call("/admin?api=v1/kv&key=greeting")).text(), "hello")
  })
})

it.effect("a bad path or option fails the Layer", () =>
  Effect.gen(function*() {
    const path = yield* Effect.flip(Layer.build(DistKvDashboard.layer({} as never, { authorize })))
    assert.include(path.message, "path")
    const option = yield* Effect.flip(
      Layer.build(DistKvDashboard.layer("/jobs", { authorize, access: "all" as never }))
    )
    assert.include(option.message, "access must be")
  }).pipe(Effect.provide([DistKvLayer.memory, HttpRouter.layer])))

/** Tests how a client waits for a copy of the store. */
import { NoLeader } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import * as http from "node:http"
import type * as net from "node:net"
import { text } from "node:stream/consumers"
import { endpointsOf } from "../src/connections/Endpoint.ts"
import { problemOf } from "../src/contract/Problem.ts"
import { askForCopy } from "../src/StoreCopy.ts"

/** Starts a server in place of a node, and returns its URL. */
const listening = (handler: http.RequestListener) =>
  Effect.map(
    Effect.acquireRelease(
      Effect.callback<http.Server>((resume) => {
        const server = http.createServer(handler)
        server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))
      }),
      (server) => Effect.sync(() => server.close().closeAllConnections())
    ),
    (server) => `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`
  )

const patient = { every: Duration.millis(10), patience: Duration.seconds(60), silence: Duration.seconds(60) }

describe("a copy of the store", () => {
  it.live("is awaited for as long as the node answers that it lives, before its head and in its midst", () =>
    Effect.scoped(Effect.gen(function*() {
      let asked = 0
      let copy: http.ServerResponse | undefined
      const node = yield* listening((request, response) => {
        if (request.url !== "/livez") return void (copy = response)
        response.end("ok")
        asked++
        if (asked === 5) copy?.write("first ")
        if (asked === 10) copy?.end("second")
      })
      const { body, endpoint, untilDead } = yield* askForCopy(
        yield* Effect.fromResult(endpointsOf([node])),
        undefined,
        patient
      )
      assert.strictEqual(endpoint, node)
      const read = Effect.promise(() => text(body))
      assert.strictEqual(yield* Effect.raceFirst(read, untilDead), "first second")
      assert.strictEqual(asked, 10)
    })))

  it.live("is not awaited from a node that has died after it had answered", () =>
    Effect.scoped(Effect.gen(function*() {
      let asked = 0
      const node = yield* listening((request, response) => {
        if (request.url === "/livez" && ++asked <= 3) response.end("ok")
      })
      const probing = { every: Duration.millis(10), patience: Duration.millis(100), silence: Duration.millis(300) }
      const failure = yield* Effect.flip(askForCopy(yield* Effect.fromResult(endpointsOf([node])), undefined, probing))
      assert.strictEqual(failure._tag, "Unreachable")
      assert.match(failure.message, /does not respond/u)
    })))

  it.live("fails with the refusal of a node, even if the next one is down", () =>
    Effect.scoped(Effect.gen(function*() {
      const { body, status } = problemOf(new NoLeader({ message: "there is no leader" }))
      const refusing = yield* listening((_, response) => response.writeHead(status).end(body))
      const down = yield* listening((request) => request.socket.destroy())
      const endpoints = yield* Effect.fromResult(endpointsOf([refusing, down]))
      assert.strictEqual((yield* Effect.flip(askForCopy(endpoints, undefined, patient)))._tag, "NoLeader")
    })))

  it.live("is asked of the next node if one refuses, and the last refusal is told", () =>
    Effect.scoped(Effect.gen(function*() {
      const refusing = yield* listening((_, response) => response.writeHead(404).end("nothing here"))
      const node = yield* listening((_, response) => response.end("copy"))
      const { endpoint } = yield* askForCopy(
        yield* Effect.fromResult(endpointsOf([refusing, node])),
        undefined,
        patient
      )
      assert.strictEqual(endpoint, node)
      const failure = yield* Effect.flip(
        askForCopy(yield* Effect.fromResult(endpointsOf([refusing])), undefined, patient)
      )
      assert.match(failure.message, /status 404, but not as a distkv node/u)
    })))
})

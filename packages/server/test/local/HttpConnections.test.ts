import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import { type AddressInfo, createServer, type Socket } from "node:net"
import { serveHttp } from "../../src/local/serveHttp.ts"
import { fakeService, FakeStore } from "../http/FakeDistKv.ts"
import { head, open } from "../http/RawClient.ts"

// fails-with: resumes-a-waiting-socket
it.live("answers commands that are handed over in one turn", () =>
  Effect.gen(function*() {
    const accept = yield* serveHttp(fakeService(new FakeStore()), undefined)
    const server = yield* Effect.acquireRelease(
      Effect.sync(() => createServer().listen(0, "127.0.0.1")),
      (server) => Effect.sync(() => server.close())
    )
    yield* Effect.promise(() => once(server, "listening"))
    const arrived: Array<Socket> = []
    server.on("connection", (socket) =>
      socket.once("data", (bytes) => {
        socket.pause().unshift(bytes)
        if (arrived.push(socket) === 3) arrived.forEach(accept)
      }))
    const connections = yield* Effect.replicateEffect(open((server.address() as AddressInfo).port), 3)
    for (const connection of connections) yield* connection.send(head("GET /livez", []))
    for (const connection of connections) assert.strictEqual((yield* connection.reply()).status, 200)
  }))

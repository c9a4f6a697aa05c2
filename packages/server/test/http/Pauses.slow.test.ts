/** After a pause of the server's process, its timers fire before it reads what has arrived meanwhile. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { connect } from "node:net"
import { assertProblem, serving } from "./Harness.ts"
import { head, open } from "./RawClient.ts"

/** Long enough that a busy machine does not use it up before the pause begins. */
const limitMs = 1500
const limits = { headersTimeoutMs: limitMs, requestTimeoutMs: limitMs, idleTimeoutMs: 0 }

const put = head("PUT /v1/kv/k", ["Content-Length: 2"]) + "ab"

/** Sends the text and blocks the process, in the phase of the event loop that is followed by timers. */
const sendAndPause = (socket: { write(text: string): unknown }, text: string, ms: number) =>
  Effect.callback<void>((resume) => {
    setImmediate(() => {
      socket.write(text)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
      resume(Effect.void)
    })
  })

describe("a paused server", () => {
  for (const [what, cut] of [["a whole request", 0], ["the rest of a head", 10], ["the rest of a body", -1]] as const) {
    it.live(`serves ${what} that arrived in time`, () =>
      serving(({ port, store }) =>
        Effect.gen(function*() {
          const connection = yield* open(port)
          yield* connection.send(put.slice(0, cut))
          // The server accepts the connection and reads the first part before it answers a later one.
          yield* Effect.flatMap(
            open(port),
            (other) => Effect.andThen(other.send(head("GET /livez", [])), other.reply())
          )
          yield* sendAndPause(connection.socket, put.slice(cut), limitMs + 150)
          assert.strictEqual((yield* connection.reply()).status, 200)
          yield* connection.send(put)
          assert.strictEqual((yield* connection.reply()).status, 200)
          assert.strictEqual(store.commands, 2)
        }), limits))
  }

  // fails-with: times-out-before-reading
  it.live("serves a request that arrived on an idle connection in time", () =>
    serving(({ port }) =>
      Effect.gen(function*() {
        const connection = yield* open(port)
        yield* Effect.andThen(connection.send(put), connection.reply())
        // Node adds a second to the idle timeout.
        yield* sendAndPause(connection.socket, put, 1100)
        assert.strictEqual((yield* connection.reply()).status, 200)
      }), { idleTimeoutMs: 1 }))
})

// fails-with: parses-after-a-refusal
it.live("a request is not applied if its rest arrives after the answer 408", () =>
  serving(({ ask, port, store }) =>
    Effect.gen(function*() {
      const answers = yield* Effect.forEach([10, -1], (cut) =>
        Effect.callback<string>((resume) => {
          let answer = ""
          const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true })
          socket.on("data", (bytes) => answer += String(bytes)).on("end", () => socket.end(put.slice(cut)))
          socket.on("error", (error) => resume(Effect.die(error))).on("close", () => resume(Effect.succeed(answer)))
          socket.write(put.slice(0, cut))
          return Effect.sync(() => socket.destroy())
        }), { concurrency: "unbounded" })
      for (const answer of answers) assert.match(answer, /^HTTP\/1.1 408 .*"code":"DeadlineExceeded","applied":"no"/s)
      assertProblem(yield* ask("GET /v1/kv/k"), 404, "KeyNotFound", null)
      assert.strictEqual(store.commands, 0)
    }), limits))

/** A node that was paused answers a whole request with 408. The request had no effect, and is sent again. */
import { DeadlineExceeded, DistKv } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { problemOf } from "../src/contract/Problem.ts"
import { RemoteDistKv } from "../src/index.ts"
import { listening } from "./listening.ts"

const message = "the request did not arrive in time"

/** Runs a call against a single node that answers 408 `times` times, and then `answer`. */
const afterRefusals = Effect.fnUntraced(
  function*<A, E>(body: string, times: number, answer: string, call: (kv: DistKv["Service"]) => Effect.Effect<A, E>) {
    const seen: Array<string> = []
    const endpoint = yield* listening(seen, (_, response) => {
      if (seen.length <= times) response.writeHead(408).end(body)
      else response.end(answer)
    })
    const result = yield* Effect.provide(
      DistKv.use(call),
      RemoteDistKv.layer({ endpoints: [endpoint], webSocket: false })
    )
    return [result, seen.length]
  }
)

describe.each([
  ["a node", problemOf(new DeadlineExceeded({ message }), 408).body],
  ["a proxy", "<html>Request Timeout</html>"]
])("after a 408 from %s", (_, body) => {
  const compacted = '{"compactRevision":"1"}'

  // fails-with: unread-request-is-invalid
  it.live("a write is sent again", () =>
    Effect.gen(function*() {
      const compact = (kv: DistKv["Service"]) => Effect.map(kv.compact(1), ({ compactRevision }) => compactRevision)
      assert.deepStrictEqual(yield* afterRefusals(body, 2, compacted, compact), [1, 3])
    }))

  it.live("a stream is requested again", () =>
    Effect.gen(function*() {
      const copy = (kv: DistKv["Service"]) => Stream.mkString(Stream.decodeText(kv.snapshot()))
      assert.deepStrictEqual(yield* afterRefusals(body, 1, "copy", copy), ["copy", 2])
    }))

  it.live("a write that is never read fails with an error that recipes retry", () =>
    Effect.gen(function*() {
      const compact = (kv: DistKv["Service"]) => Effect.map(Effect.flip(kv.compact(1)), ({ _tag }) => _tag)
      assert.deepStrictEqual(yield* afterRefusals(body, Infinity, compacted, compact), ["NoLeader", 3])
    }))
})

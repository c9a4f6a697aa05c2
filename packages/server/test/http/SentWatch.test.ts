import { DistKv, DistKvLayer } from "@distkv/core"
import { backendFor } from "@distkv/core/internal"
import { assert, it } from "@effect/vitest"
import { Effect, Queue, Stream } from "effect"
import { Account } from "../../src/access/admission/Account.ts"
import { makePools } from "../../src/access/admission/Limits.ts"
import type { OpenAnswer, Piece, Sent } from "../../src/http/serving/OpenAnswer.ts"
import { SentWatch } from "../../src/http/watches/SentWatch.ts"
import { lines } from "../../src/http/watches/Writers.ts"

it.live("a watch sends no changes while its client has not taken the progress", () =>
  Effect.gen(function*() {
    const kv = yield* DistKv
    yield* kv.set("other", "")
    const pieces = yield* Queue.unbounded<{ readonly type: string; readonly sent: Sent }>()
    const send = (piece: Piece, sent: Sent) => {
      Queue.offerUnsafe(pieces, { type: JSON.parse(String(piece)).type, sent })
    }
    const ended = () => assert.fail("the watch has ended")
    const account = new Account("test", "admin", makePools({}))
    const carrier = { account, answer: { send } as OpenAnswer, writer: lines, leave: ended, end: ended }
    const watch = new SentWatch(carrier, { id: null, range: { key: "a" }, options: { progress: 1 } })
    yield* Effect.addFinalizer(() => Effect.sync(() => watch.close()))
    yield* Stream.runDrain(watch.beginning(backendFor(kv, Effect.runFork), {}))
    watch.goOn(null)
    const first = yield* Queue.take(pieces)
    assert.strictEqual(first.type, "progress")
    const { revision } = yield* kv.set("a", "")
    // A watch that begins later reads later.
    yield* Stream.runDrain(Stream.take(kv.watch({ key: "a" }, { sinceRevision: revision }), 2))
    assert.strictEqual(yield* Queue.size(pieces), 0)
    first.sent(null)
    assert.strictEqual((yield* Queue.take(pieces)).type, "changes")
  }).pipe(Effect.scoped, Effect.provide(DistKvLayer.memory)))

import { assert, it } from "@effect/vitest"
import { Effect, Tracer } from "effect"
import { TestConsole } from "effect/testing"
import * as Logging from "../../src/cli/node/Logging.ts"

const lineOf = (format: "text" | "json", log: Effect.Effect<void>): Effect.Effect<string> =>
  Effect.provide(log, Logging.layer({ level: "Info", format, node: { id: "n1" } })).pipe(
    Effect.andThen(TestConsole.errorLines),
    Effect.map((lines) => String(lines.at(-1)))
  )

it.effect("a log line names its node and its trace", () =>
  Effect.gen(function*() {
    const log = Effect.withParentSpan(Effect.logInfo("hello"), Tracer.externalSpan({ traceId: "ab", spanId: "cd" }))
    assert.match(yield* lineOf("text", log), /Z INFO {2}node=n1 trace_id=ab span_id=cd hello$/)
    assert.deepInclude(JSON.parse(yield* lineOf("json", log)), {
      level: "INFO",
      message: "hello",
      annotations: { node: "n1", trace_id: "ab", span_id: "cd" }
    })
  }))

it.effect("quoted text cannot begin a record or control the terminal", () =>
  Effect.gen(function*() {
    assert.include(yield* lineOf("text", Effect.logInfo("a\r\n2026 \u001b[2J")), "a\\x0d\n  2026 \\x1b[2J")
  }))

/** The text that is stored for what a handler has thrown. */
import { Cause, Data, Effect, Exit } from "effect"
import { runInNewContext } from "node:vm"
import { assert, expect, it } from "vitest"
import { causeLength, describeCause } from "../../src/Failure.ts"

const describeThrown = (thrown: unknown): string => describeCause(Cause.die(thrown))
const makeError = (message: string, fields: object): Error => Object.assign(new Error(message), fields)
class Rejected extends Data.TaggedError("Rejected")<{ readonly reason: unknown }> {}

const long = "<p>\n".repeat(100_000)
const refused = new AggregateError(["::1", "127.0.0.1"].map((host) => makeError(host, { code: "ECONNREFUSED" })))
const chain = Array.from({ length: 20 }).reduce((cause) => makeError(long, { cause, type: long }), new Error("root"))

// fails-with: cause-loses-inner-errors
it.each<[string, unknown, RegExp]>([
  ["a plain error", new TypeError("no function"), /^TypeError: no function$/],
  ["a string", "no answer", /^Error: no answer$/],
  ["a refused fetch", new TypeError("fetch failed", { cause: refused }), /fetch failed.*::1.*ECONNREFUSED.*127.0.0.1/],
  ["an error page", makeError(long, { status: 502, code: "E_GATEWAY" }), /<p>.*code: E_GATEWAY, status: 502/],
  ["a message of two lines", makeError("a\nb", { response: { status: 429 } }), /a b .*status: 429/],
  ["a long chain", chain, /caused by Error: root$/],
  ["a response", new Response(null, { status: 503 }), /status: 503/],
  ["a plain object", { error: { message: "quota", code: 7 } }, /quota \(code: 7\)/],
  ["a tagged error", new Rejected({ reason: Cause.fail(new Rejected({ reason: "late" })) }), /^Rejected.*reason: late/],
  ["another realm's error", runInNewContext("new AggregateError([new RangeError('far')])"), /RangeError: far/]
])("the first line sums up %s, and fits a retried job", (_, thrown, expected) => {
  const text = describeThrown(thrown)
  assert.match(text.split("\n")[0]!, expected)
  assert.isBelow(text.split("\n")[0]!.length, causeLength.retried)
  assert.isAtMost(text.length, causeLength.failed)
})

it("keeps stacks, spans, all reasons and interruptions", () => {
  const exit = Effect.runSyncExit(Effect.withSpan(Effect.fail(new Error("first")), "charge"))
  assert(Exit.isFailure(exit))
  const text = describeCause(Cause.combine(exit.cause, Cause.die("second")))
  assert.match(text, /^Error: first; and Error: second\n.*at .*Causes\.test\.ts.*at charge/s)
  assert.include(describeCause(Cause.interrupt()), "interrupted")
})

// fails-with: cause-stores-whole-objects
it("stores no credentials of a request", () => {
  const request = { headers: { authorization: "secret" }, password: "secret" }
  const url = new URL("https://ann:secret@example.invalid")
  for (const thrown of [request, [request], url, makeError("a", { request, code: request, cause: request })]) {
    assert.notInclude(describeThrown(thrown), "secret")
  }
})

it("gives a bounded text for any value", () => {
  const { proxy, revoke } = Proxy.revocable({}, {})
  revoke()
  const circle = new Error("circle")
  circle.cause = circle
  const makeEndless = (): object => new Proxy({}, { get: makeEndless })
  const getter = Object.defineProperty(new Error("getter"), "code", { get: () => assert.fail("unreadable") })
  const many = new AggregateError(Array.from({ length: 10_000 }, () => ({ message: long })))
  for (
    const thrown of [proxy, circle, makeEndless(), getter, many, null, undefined, 1n, Symbol(), Object.create(null)]
  ) {
    expect(describeThrown(thrown)).toMatch(/^.{5,8192}$/s)
  }
  assert.include(describeThrown(getter), "Error: getter")
})

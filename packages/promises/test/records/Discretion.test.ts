/** No log line and no printed error has a stored value. */
import { type } from "arktype"
import { Schema } from "effect"
import { inspect } from "node:util"
import * as v from "valibot"
import { assert, expect, it } from "vitest"
import { z } from "zod"
import type { StandardSchema } from "../../src/index.ts"
import { openForTest, rejection } from "../Stores.ts"

const stored = { iban: "PRIVATE" }

/** As an uncaught error is printed, and as a logger copies it. */
const print = (error: unknown): string => inspect(error, { customInspect: false, depth: 9 }) + JSON.stringify(error)

const schemas: ReadonlyArray<readonly [string, StandardSchema<unknown, unknown>, string]> = [
  ["Valibot", v.object({ iban: v.number() }), "iban: expected number"],
  ["ArkType", type({ iban: "number | 'none'" }), "iban: refused by the schema"],
  ["Zod", z.object({ iban: z.string().transform((text) => BigInt(text)) }), "the schema has thrown SyntaxError"],
  [
    "a message of one's own",
    Schema.toStandardSchemaV1(Schema.Struct({ iban: Schema.String.check(Schema.makeFilter((text) => `not ${text}`)) })),
    "iban: refused by the schema"
  ]
]

it.each(schemas)("a value that does not decode is described without it: %s", async (_, schema, reason) => {
  const lines: Array<string> = []
  const kv = await openForTest({ memory: true, logLevel: "warn", log: (entry) => void lines.push(inspect(entry)) })
  await kv.set("accounts/ann", JSON.stringify(stored))
  const error = await rejection("DecodeFailed", kv.collection("accounts/", schema).get("ann"))
  assert.strictEqual(error.reason, reason)
  await kv.live("accounts/ann", schema)
  await kv.queue("payouts").add(stored)
  kv.queue("payouts", schema).work(() => undefined)
  await expect.poll(() => lines.filter((line) => line.includes(reason)).length, { timeout: 60_000 }).toBeGreaterThan(1)
  assert.notInclude(lines.join() + print(error), "PRIVATE")
})

it("a refused write still has the schema's message", async () => {
  const kv = await openForTest()
  const accounts = kv.collection("accounts/", z.object({ iban: z.string().min(9, "too short") }))
  assert.include((await rejection("InvalidRequest", accounts.set("ann", stored))).message, "iban: too short")
})

it("CompareFailed has the current entry, and does not print it", async () => {
  const kv = await openForTest()
  await kv.set("a", "PRIVATE")
  const error = await rejection("CompareFailed", kv.set("a", "b", { ifRevision: 0 }))
  assert.strictEqual(error.current?.text(), "PRIVATE")
  assert.notInclude(print(error), "value")
  assert.throws(() => error.current?.json(), SyntaxError, /^the value is not valid JSON$/)
})

/** Runs `import` and `list` against the node of a test. */
import { DistKv } from "@distkv/core"
import { assert } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { HttpServer } from "../../../src/HttpServer.ts"
import { temporaryDirectory } from "../../process/TestNode.ts"
import { runInProcess } from "../InProcess.ts"

export const run = (...args: ReadonlyArray<string>) =>
  HttpServer.use(({ url }) =>
    runInProcess([...args, "--endpoint", url, "--timeout", "60s"], { isTerminal: args[0] === "import" })
  )

export const importFile = Effect.fnUntraced(function*(content: string | Uint8Array, ...flags: ReadonlyArray<string>) {
  const file = join(yield* temporaryDirectory, "keys.json")
  writeFileSync(file, content)
  return yield* run("import", file, ...flags)
}, Effect.scoped)

/** The result of an import that succeeds. */
export const importAsJson = Effect.fnUntraced(function*(content: string | Uint8Array, ...flags: ReadonlyArray<string>) {
  const { status, stderr, stdout } = yield* importFile(content, "--json", ...flags)
  assert.strictEqual(status, 0, stderr)
  return JSON.parse(stdout) as Readonly<Record<string, unknown>>
})

export const exportKeys = (...flags: ReadonlyArray<string>) =>
  Effect.map(run("list", "--json", ...flags), ({ stdout }) => stdout)

export const deleteKeys = DistKv.use((kv) => kv.deleteRange({ all: true }))

/** All keys, with their values in Latin-1. */
export const readStore = DistKv.use((kv) => Stream.runCollect(kv.entries())).pipe(
  Effect.map((all) => Object.fromEntries(all.map(({ key, value }) => [key, Buffer.from(value).toString("latin1")])))
)

/** A line of `distkv list --json`. */
export const toLine = (key: string, value: string, more: object = {}): string =>
  `${JSON.stringify({ key, value: btoa(value), modRevision: "2", lease: null, ttl: null, ...more })}\n`

export const makeLines = (count: number): string =>
  Array.from({ length: count }, (_, i) => toLine(`k${i}`, `v${i}`)).join("")

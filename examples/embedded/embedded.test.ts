import { assert, describe, it } from "@effect/vitest"
import { DistKv, DistKvLayer } from "distkv"
import { HttpServer } from "distkv/server"
import { Duration, Effect } from "effect"
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { fileURLToPath } from "node:url"
import { fruits } from "./keys.ts"
import { store, visit } from "./main.ts"
import { server } from "./server.ts"
import { threeNodes } from "./threeNodes.ts"

const temporaryDirectory = Effect.acquireRelease(
  Effect.sync(() => fs.mkdtempSync(path.join(os.tmpdir(), "distkv-embedded-"))),
  (dir) => Effect.sync(() => fs.rmSync(dir, { recursive: true, force: true }))
)

const textOf = (file: string): string => fs.readFileSync(fileURLToPath(new URL(file, import.meta.url)), "utf8")

describe("distkv inside a service", () => {
  it.each([
    ["README.md", "main.ts"],
    ["docs/CALLS.md", "keys.ts"],
    ["docs/GUIDE.md", "server.ts"]
  ])("%s shows %s as it is", (page, file) => {
    assert.include(textOf(`../../${page}`), `\`\`\`ts\n${textOf(`./${file}`)}\`\`\`\n`)
  })

  it.live("the fruits are listed in two pages, and then deleted", () =>
    Effect.gen(function*() {
      const { deleted, page, rest } = yield* fruits
      assert.deepStrictEqual(
        [page, rest].map(({ entries, more }) => [entries.map(({ key }) => key), more]),
        [[["fruit/apple", "fruit/fig"], true], [["fruit/pear"], false]]
      )
      assert.strictEqual(deleted, 2)
      assert.isEmpty((yield* (yield* DistKv).list()).entries)
    }).pipe(Effect.provide(DistKvLayer.memory)))

  it.live("the server has the program's entries, a status and a backup", () =>
    Effect.gen(function*() {
      const program = Effect.gen(function*() {
        const { url } = yield* HttpServer
        const get = (route: string) => Effect.promise(async () => (await fetch(url + route)).text())
        yield* visit
        assert.strictEqual(yield* get("/v1/kv/visits"), "1")
        assert.lengthOf(JSON.parse(yield* get("/v1/cluster")).members, 1)
        assert.include(yield* get("/v1/snapshot"), "visits")
      })
      yield* Effect.provide(program, server(yield* temporaryDirectory, 0, 0))
    }), 30_000)

  it.live("the example counts, and goes on counting when it is started again", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const twice = Effect.all([visit, visit])
      assert.deepStrictEqual(yield* Effect.provide(twice, store(directory)), [1, 2])
      assert.deepStrictEqual(yield* Effect.provide(twice, store(directory)), [3, 4])
    }), 30_000)

  it.live(
    "three nodes in one process see each other's writes, and count every visit once",
    () =>
      Effect.gen(function*() {
        const nodes = yield* threeNodes
        const visits = nodes.flatMap((kv) => Array.from({ length: 5 }, () => Effect.provideService(visit, DistKv, kv)))
        const counts = yield* Effect.all(visits, { concurrency: "unbounded" })
        assert.deepStrictEqual(counts.toSorted((a, b) => a - b), visits.map((_, i) => i + 1))
        for (const kv of nodes) {
          const entry = yield* kv.get("visits", { timeout: Duration.seconds(5) })
          assert.strictEqual(new TextDecoder().decode(entry.value), "15")
        }
      }),
    30_000
  )
})

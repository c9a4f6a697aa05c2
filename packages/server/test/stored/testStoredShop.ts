/**
 * Opens what a release has stored: the directory of a crashed node, a backup file and a bucket. `recordShop.ts` says
 * what they hold. If this fails, mend distkv, and do not record them again.
 */
import { DistKv, Transaction } from "@distkv/core"
import { drawPort, programFile } from "@distkv/harness"
import { afterAll, assert, beforeAll, it } from "@effect/vitest"
import { Effect, Layer, Queue } from "effect"
import { execFileSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { pathToFileURL } from "node:url"
import { brotliDecompressSync } from "node:zlib"
import { layerNode, makeMails, readContents, tellRedis } from "./Shop.ts"

interface Stored {
  readonly contents: { readonly keys: ReadonlyArray<string>; readonly redis: string }
  readonly files: Readonly<Record<string, string>>
}

/** With port 0, a node would take the port of the recording again. */
const drawAddress = Effect.promise(async () => ({ host: "127.0.0.1", port: await drawPort() }))

/** Compares the contents, and goes on with them. A transaction that lists and writes needs the stored level 3. */
const useStore = Effect.fnUntraced(function*(contents: Stored["contents"]) {
  assert.deepStrictEqual(yield* readContents, contents)
  yield* Transaction.run((tx) => Effect.andThen(tx.list({ prefix: "seats/" }), tx.delete("taken")), { timeout: "60s" })
  assert.strictEqual(yield* tellRedis(["INCR visits"]), ":43")
  const sent = yield* Queue.unbounded<string>()
  yield* (yield* makeMails).work(({ data }) => Queue.offer(sent, data))
  assert.deepStrictEqual([yield* Queue.take(sent), yield* Queue.take(sent)], ["welcome", "1 taken"])
}, Effect.scoped)

export const testStoredShop = (stored: Stored): void => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-stored-"))
  afterAll(() => rmSync(folder, { recursive: true }))

  beforeAll(() => {
    for (const [name, packed] of Object.entries(stored.files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true, mode: 0o700 })
      writeFileSync(join(folder, name), brotliDecompressSync(Buffer.from(packed, "base64")), { mode: 0o600 })
    }
  })

  const crashedNode = Layer.unwrap(
    Effect.map(drawAddress, (raft) => layerNode({ dataDir: join(folder, "node"), raft }))
  )

  it.live("the directory opens with all its keys, jobs and history", () =>
    Effect.gen(function*() {
      yield* useStore(stored.contents)
      const kv = yield* DistKv
      const { value } = yield* kv.get("name", { atRevision: (yield* kv.get("name")).createRevision })
      assert.strictEqual(new TextDecoder().decode(value), "first")
    }).pipe(Effect.provide(crashedNode)))

  it.live.each(["file", "bucket"])("the %s is restored with its keys and jobs", (kind) =>
    Effect.gen(function*() {
      const source = kind === "file" ? "shop.backup" : pathToFileURL(join(folder, "bucket")).href
      const raft = yield* drawAddress
      const dataDir = join(folder, `from-${kind}`)
      const args = ["restore", source, "--data-dir", dataDir, "--raft", `${raft.host}:${raft.port}`]
      execFileSync(process.execPath, [programFile, ...args], { cwd: folder, stdio: "pipe", timeout: 100_000 })
      // A restore ends all leases, as it did in that release.
      const keys = stored.contents.keys.filter((line) => !line.startsWith("leased "))
      yield* Effect.provide(useStore({ ...stored.contents, keys }), layerNode({ dataDir, raft }))
    }))
}

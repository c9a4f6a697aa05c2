/** Writes a release's `recorded/stored.json`. For that, these folders are copied into a checkout of the release. */
import { DistKv, Transaction } from "@distkv/core"
import { findCommit } from "@distkv/harness"
import { Effect, Schedule, Stream, Tracer } from "effect"
import assert from "node:assert"
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { brotliCompressSync, constants } from "node:zlib"
import { layerNode, makeMails, readContents, tellRedis } from "./Shop.ts"

const folder = mkdtempSync(join(tmpdir(), "distkv-stored-"))
const files: Record<string, string> = {}

const pack = (bytes: Uint8Array): string =>
  brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }).toString("base64")

const keepFiles = (pattern: string): void => {
  for (const name of globSync(pattern, { cwd: folder }).toSorted()) {
    if (statSync(join(folder, name)).isFile()) files[name] = pack(readFileSync(join(folder, name)))
  }
}

/** What the checkpoint has: an image of Redis' keys, each kind of key, and a job with a `traceparent`. */
const writeState = Effect.gen(function*() {
  const kv = yield* DistKv
  yield* tellRedis([
    ...["SET visits 41 PXAT 32503680000000", "HSET cart piano 1", "RPUSH recent a b", "SADD sizes 1 2"],
    ...["ZADD scores 1.5 ann", "XADD events 1-1 sold piano", "XGROUP CREATE events mailers 0"],
    ...["XREADGROUP GROUP mailers ann STREAMS events >", "SELECT 2", "SET other yes"]
  ])
  // Only a long journal gets an image.
  const fill = tellRedis([`SET filler ${"x".repeat(60_000)}`])
  yield* Effect.retry(Effect.andThen(fill, kv.get("redis/image")), { times: 2000 })
  yield* tellRedis(["DEL filler"])
  yield* kv.compact((yield* kv.set("name", "first")).revision)
  yield* kv.setMany([["name", "second"], ["empty", ""], ["große", "large ".repeat(1000)], [
    "bytes",
    Uint8Array.of(0, 255)
  ]])
  yield* kv.set("expiring", "1", { ttl: "1 day" })
  yield* kv.set("leased", "1", { lease: (yield* kv.leases.grant({ ttl: "1 day" })).id })
  const tracer = Tracer.make({ span: (options) => new Tracer.NativeSpan(options) })
  yield* (yield* makeMails).add("welcome").pipe(Effect.withSpan("sign up"), Effect.withTracer(tracer))
})

/** What only the log and the bucket's records have: a guard for an unchanged range that fails, and one that holds. */
const writeLog = Effect.fnUntraced(function*(writeMore: Effect.Effect<unknown, unknown, DistKv>) {
  const [kv, mails] = [yield* DistKv, yield* makeMails]
  // The second record names the first snapshot.
  const hasSnapshot = Effect.sync(() => globSync("bucket/chain/*/002", { cwd: folder }).length > 0)
  yield* Effect.repeat(hasSnapshot, { until: (has) => has, schedule: Schedule.spaced(50) })
  yield* Transaction.run(Effect.fnUntraced(function*(tx: Transaction) {
    const { length } = (yield* tx.list({ prefix: "seats/" })).entries
    if (length === 0) yield* kv.set("seats/1", "ann")
    yield* tx.set("taken", String(length))
    yield* tx.add(yield* mails.ops(`${length} taken`))
  }))
  yield* tellRedis(["INCR visits", "RPUSH recent c"])
  yield* writeMore
  const contents = yield* readContents
  // The node still runs, so its files are as after a crash. The others have secrets, or the name of the host.
  keepFiles("node/{identity.json,mark,state.mdb,log/*}")
  return contents
})

/** `writeMore` adds what is new in the release to the log. */
export const recordShop = async (
  release: string,
  target: URL,
  writeMore: Effect.Effect<unknown, unknown, DistKv> = Effect.void
): Promise<void> => {
  const commit = findCommit("HEAD")
  try {
    assert(commit?.startsWith(release), "only a release may write its own data")
    const bucket = pathToFileURL(join(folder, "bucket"))
    mkdirSync(bucket)
    const node = { dataDir: join(folder, "node"), nodeId: "n1", storage: { segmentBytes: 2 ** 20 } }
    await Effect.runPromise(Effect.provide(writeState, layerNode({ ...node, bootstrap: true })))
    const restarted = layerNode({ ...node, backup: bucket.href, settings: { checkpointInterval: "1 minute" } })
    const contents = await Effect.runPromise(Effect.provide(writeLog(writeMore), restarted))
    keepFiles("bucket/**")
    const backUp = DistKv.use((kv) => Stream.runCollect(kv.snapshot({ timeout: "60s" })))
    files["shop.backup"] = pack(Buffer.concat(await Effect.runPromise(Effect.provide(backUp, layerNode(node)))))
    const text = JSON.stringify({ commit, contents, files }, null, 2)
    writeFileSync(target, `${text}\n`)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

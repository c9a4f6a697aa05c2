/** `distkv restore --from-etcd`, and the cluster that it makes. */
import { DistKvLayer, MemoryTransport } from "@distkv/core"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { Disk, realDisk } from "@distkv/storage-lmdb/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { restoreFromEtcd } from "../../../src/cli/offline/etcd/restoreFromEtcd.ts"
import { onEtcd } from "../../etcd/Etcd.ts"
import { runProgram, testLimitMs } from "../../process/TestNode.ts"
import { readSnapshot, recorded, saveFile, showEntry } from "./Snapshots.ts"

describe("restore --from-etcd", () => {
  it.live(
    "makes a node with etcd's keys, whose revision is higher and whose history is gone",
    () =>
      Effect.gen(function*() {
        const file = yield* saveFile(readSnapshot("etcd-3.5"))
        const directory = path.join(path.dirname(file), "n1")
        const { stderr, stdout } = yield* runProgram([
          "restore",
          "--from-etcd",
          file,
          "--data-dir",
          directory,
          "--json"
        ])
        assert.strictEqual(stderr, "")
        const result = JSON.parse(stdout)
        const leftOut = { leasedKeys: 2, users: 2, roles: 1 }
        assert.deepInclude(result, { keys: recorded.entries.length, etcdRevision: String(recorded.revision), leftOut })
        const revision = Number(result.revision)
        assert.isTrue(Number.isSafeInteger(revision) && revision > recorded.revision + 1e12)
        const node = Layer.provide(DistKvLayer(), [MemoryTransport.layerAlone, LmdbStorage.layer({ directory })])
        yield* onEtcd(function*({ call, kv }) {
          const entries = yield* Stream.runCollect(kv.entries({ timeout: "60 seconds" }))
          assert.deepStrictEqual(entries.map(showEntry), recorded.entries)
          const page = yield* call("KV.Range", { key: "many/", range_end: "many0", limit: 1, revision })
          assert.deepStrictEqual([page["header"].revision, page["count"]], [revision, 200])
          const old = yield* Effect.flip(call("KV.Range", { key: "changed", revision: recorded.revision }))
          assert.match(old.details, /has been compacted/u)
          const resumed = Stream.runDrain(kv.watch({ prefix: "many/" }, { sinceRevision: recorded.revision }))
          assert.strictEqual((yield* Effect.flip(resumed))._tag, "Compacted")
          const written = yield* kv.set("changed", "4", { ifRevision: 14, timeout: "60 seconds" })
          assert.strictEqual(written.revision, revision + 1)
        }, { node })
      }),
    testLimitMs
  )

  it.live("names the keys that cannot be taken, and writes nothing", () =>
    Effect.gen(function*() {
      const file = yield* saveFile(readSnapshot("refused"))
      const home = path.dirname(file)
      const { status, stderr } = yield* runProgram(["restore", "--from-etcd", file, "--data-dir", "n1"], { cwd: home })
      assert.strictEqual(status, 1)
      for (const key of [String.raw`binary\xff\x0a`, "too-large", "x".repeat(1025)]) {
        assert.include(stderr, `"${key}": `)
      }
      assert.deepStrictEqual(fs.readdirSync(home), ["etcd.db"])
    }), testLimitMs)

  it.live("leaves the directory as it was if the disk is full", () =>
    Effect.gen(function*() {
      const file = yield* saveFile(readSnapshot("etcd-3.5"))
      const home = path.dirname(file)
      fs.mkdirSync(path.join(home, "old"))
      fs.writeFileSync(path.join(home, "old", "id_rsa.pub"), "")
      const full = { ...realDisk, commit: () => Promise.reject(new Error("ENOSPC: no space left on device")) }
      const flags = { file, nodeId: undefined, raft: "127.0.0.1:1", noTokens: false, json: true, skipHashCheck: false }
      for (const name of ["old", "new/n1"]) {
        const restoring = restoreFromEtcd({ ...flags, dataDir: path.join(home, name) })
        assert.match((yield* Effect.flip(Effect.provideService(restoring, Disk, full))).message, /: make room/u)
      }
      const left = fs.readdirSync(home, { recursive: true, encoding: "utf8" }).sort()
      assert.deepStrictEqual(left, ["etcd.db", "old", path.join("old", "id_rsa.pub")])
    }), testLimitMs)
})

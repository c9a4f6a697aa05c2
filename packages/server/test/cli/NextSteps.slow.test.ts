/** Tests that the steps which the program suggests fit replicas, and not only a cluster made by hand. */
import { DistKv, DistKvLayer, MemoryLogStore, MemoryStateStore, MemoryTransport } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Stream } from "effect"
import { execSync } from "node:child_process"
import * as fs from "node:fs"
import * as path from "node:path"
import { replacementSteps } from "../../src/cli/node/ReplacementSteps.ts"
import { runProgram, temporaryDirectory, testLimitMs } from "../process/TestNode.ts"
import { runInProcess } from "./InProcess.ts"

const emptyVolume = /give it an empty volume/
const byHand = /member remove|keys authorize|--join/

describe("the steps that replace a damaged node", () => {
  it("are those of its kind of cluster, or both if that is unknown", () => {
    const found = (["replicas", "byHand", "unknown"] as const).map((kind) => {
      const text = replacementSteps("n1", "n1.mark", kind).join("\n")
      assert.match(text, /^ {2}mv \S*n1\.mark/m)
      return [emptyVolume.test(text), byHand.test(text)]
    })
    assert.deepStrictEqual(found, [[true, false], [false, true], [true, true]])
  })

  it.live("empty the directory behind a link, which systemd would make again", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const [link, real] = [path.join(dir, "link"), path.join(dir, "private data")]
      fs.mkdirSync(real)
      fs.writeFileSync(path.join(real, "identity.json"), "damaged")
      fs.symlinkSync(real, link)
      execSync(replacementSteps(link, undefined, "replicas").filter((line) => line.startsWith("  ")).join("\n"))
      assert.deepStrictEqual([fs.readdirSync(real), fs.readdirSync(`${real}.damaged`)], [[], ["identity.json"]])
    }))

  it.live("leave out keys and members if start has --peers", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      fs.writeFileSync(path.join(dir, "identity.json"), "damaged")
      const addresses = ["--raft", "127.0.0.1:0", "--http", "127.0.0.1:0", "--peers", "127.0.0.1:1"]
      const env = { DISTKV_SECRET: crypto.randomUUID() }
      const { status, stderr } = yield* runProgram(["start", "--data-dir", dir, ...addresses], { env })
      assert.strictEqual(status, 1)
      assert.match(stderr, emptyVolume)
      assert.notMatch(stderr, byHand)
    }), testLimitMs)
})

it.live("redis copy names a CA file without certificates, before it connects", () =>
  Effect.gen(function*() {
    const [file, url] = [path.join(yield* temporaryDirectory, "ca.crt"), "rediss://127.0.0.1:1"]
    fs.writeFileSync(file, "")
    const { status, stderr } = yield* runInProcess(["redis", "copy", `${url}/0`, `${url}/1`, "--ca-file", file])
    assert.deepStrictEqual([status, stderr], [1, `distkv: the CA file ${file} is empty\n`])
  }))

describe("the way of replicas is named", () => {
  it.live("by init", () =>
    Effect.gen(function*() {
      const { stderr } = yield* runInProcess(["init", "--data-dir", yield* temporaryDirectory])
      assert.include(stderr, "Replicas with a secret and --peers exchange their keys by themselves")
    }))

  it.live("by a node that was started without any way into a cluster", () =>
    Effect.gen(function*() {
      const { message } = yield* Effect.flip((yield* DistKv).get("k", { timeout: 10 }))
      assert.include(message, "Start it with peers and a secret")
      assert.include(message, "as a single node with --bootstrap-if-new")
    }).pipe(Effect.provide(
      Layer.provide(DistKvLayer(), [MemoryTransport.layerAlone, MemoryLogStore.layer, MemoryStateStore.layer])
    )))

  it.live("by restore, with the order of the starts", () =>
    Effect.gen(function*() {
      const home = yield* temporaryDirectory
      const chunks = yield* Stream.runCollect((yield* DistKv).snapshot({ timeout: "60 seconds" }))
      fs.writeFileSync(path.join(home, "backup"), Buffer.concat(chunks))
      const { stderr } = yield* runProgram(["restore", "backup", "--data-dir", "n 1"], { cwd: home })
      assert.include(stderr, "Start this node first")
      assert.include(stderr, "distkv start --data-dir 'n 1' --secret-file FILE --peers HOST:PORT")
    }).pipe(Effect.provide(DistKvLayer.memory)), testLimitMs)
})

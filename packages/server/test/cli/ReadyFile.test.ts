import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { clearReadyFile, writeReadyFile } from "../../src/cli/node/ReadyFile.ts"
import { OutputStream, StandardStreams } from "../../src/cli/streams/OutputStream.ts"
import { temporaryDirectory } from "../process/TestNode.ts"

it.effect("a ready file that is standard output is neither replaced nor removed", () =>
  Effect.gen(function*() {
    const dir = yield* temporaryDirectory
    const log = path.join(dir, "log")
    fs.writeFileSync(log, "earlier\n")
    const descriptor = yield* Effect.acquireRelease(
      Effect.sync(() => fs.openSync(log, "a")),
      (opened) => Effect.sync(() => fs.closeSync(opened))
    )
    const stdout = new OutputStream({
      descriptor,
      isTerminal: false,
      send: (chunk, done) => fs.appendFile(descriptor, chunk, done)
    })
    const ready = { raft: "a:1", http: "http://a:2", nodeId: "n1", pid: 3 }
    yield* Effect.andThen(clearReadyFile(log, path.join(dir, "data")), writeReadyFile(log, ready)).pipe(
      Effect.scoped,
      Effect.provideService(StandardStreams, { stdout, stderr: stdout })
    )
    assert.strictEqual(fs.readFileSync(log, "utf8"), `earlier\n${JSON.stringify(ready)}\n`)
  }))

/** `import -`, which needs a process of its own. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { HttpServer } from "../../../src/HttpServer.ts"
import { onNode } from "../../http/Harness.ts"
import { runProgram } from "../../process/TestNode.ts"
import { makeLines, readStore, toLine } from "./Importing.ts"

const pipe = (input: string) =>
  HttpServer.use(({ url }) => runProgram(["import", "-", "--endpoint", url, "--timeout", "60s"], { input }))

it.live("an error in standard input names its place and how much was stored, and a second run finishes", () =>
  onNode(Effect.fnUntraced(function*() {
    const good = makeLines(5000)
    const { status, stderr } = yield* pipe(good + toLine("large", "x".repeat(2 ** 20 + 1)))
    assert.strictEqual(status, 2, stderr)
    assert.match(stderr, /standard input, line 5001: .*1048576.*\. 5,000 keys were already stored/)
    assert.lengthOf(Object.keys(yield* readStore), 5000)
    const { stdout } = yield* pipe(good + toLine("large", "x"))
    assert.strictEqual(stdout, "1 new, 5,000 equal, 0 different, 0 skipped\n")
  })))

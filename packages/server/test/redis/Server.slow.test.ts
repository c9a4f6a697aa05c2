/** `distkv start` as a server of Redis' protocol. */
import { drawPort } from "@distkv/harness"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { connect } from "node:net"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { runCommand } from "../process/Commands.ts"
import { startNode, temporaryDirectory, testLimitMs } from "../process/TestNode.ts"

const exchange = (port: number, ...lines: ReadonlyArray<string>) =>
  Effect.promise(() => text(connect(port, "127.0.0.1").end(lines.map((line) => `${line}\r\n`).join(""))))

it.live(
  "one command starts it again and again, with a password from a flag, a variable or a file",
  () =>
    Effect.gen(function*() {
      const [folder, port] = [yield* temporaryDirectory, yield* Effect.promise(() => drawPort())]
      const flags = ["--bootstrap-if-new", "--redis", `127.0.0.1:${port}`, "--insecure-redis", "--log-level", "debug"]
      writeFileSync(join(folder, "password"), "sesame3\n")
      const ways = [
        { more: ["--redis-password", "sesame1"], env: {} },
        { more: [], env: { DISTKV_REDIS_PASSWORD: "sesame2" } },
        { more: [], env: { DISTKV_REDIS_PASSWORD_FILE: "password" } }
      ]
      for (const [i, { env, more }] of ways.entries()) {
        const node = yield* startNode(join(folder, "n1"), [...flags, ...more], { env })
        yield* node.serves
        const replies = yield* exchange(port, `AUTH sesame${i}`, "INCR starts", `AUTH sesame${i + 1}`, "INCR starts")
        assert.match(replies, new RegExp(`^-WRONGPASS.*\r\n-NOAUTH.*\r\n\\+OK\r\n:${i + 1}\r\n$`))
        yield* node.signal("SIGTERM")
        const { status, stderr, stdout } = yield* node.ended
        assert.strictEqual(status, 0, stderr)
        assert.notInclude(stdout + stderr, "sesame")
      }
    }),
  testLimitMs
)

it.live.each([true, false])(
  "the first token tells of Redis' clients, if there can be any (%s)",
  (servesRedis) =>
    Effect.gen(function*() {
      const dir = join(yield* temporaryDirectory, "n1")
      yield* (yield* startNode(dir, ["--bootstrap", ...servesRedis ? ["--redis", "127.0.0.1:0"] : []])).serves
      const told: Array<boolean> = []
      for (const name of ["first", "second"]) {
        const { status, stderr } = yield* runCommand(["token", "create", name, "--role", "read", "--data-dir", dir])
        assert.strictEqual(status, 0, stderr)
        told.push(/locked out\.\nSet redis\.password/.test(stderr))
      }
      assert.deepStrictEqual(told, [servesRedis, false])
    }),
  testLimitMs
)

import { environmentName } from "@distkv/core/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { commands, hasVariable, runInProcess } from "./InProcess.ts"

/** Flags whose value is any text but the empty one, such as names of files. */
const free = new Set([
  "data-dir",
  "dir",
  "mark-file",
  "ready-file",
  "public-key",
  "retry",
  "drop",
  "job",
  "cancel",
  "run-now",
  "include",
  "tls-cert",
  "tls-key",
  "tls-client-ca",
  "ca-file",
  "cert-file",
  "key-file",
  "ssh-key",
  "ssh-known-hosts",
  "token-file",
  "secret-file",
  "redis-password",
  "redis-password-file",
  "operator-token-file"
])

/**
 * A call that gets through with its wrong value ends at once: there is no such directory, and `fetch` never connects to
 * this port.
 */
const needed = { DISTKV_DATA_DIR: "/dev/null/none", DISTKV_ENDPOINT: "http://127.0.0.1:1" }

/** The flags that cannot be left out, or whose default is a real directory. */
const neededFlags: Readonly<Record<string, string>> = {
  "address": "10.0.0.1:12000",
  "public-key": "key.pub",
  "role": "read",
  "dir": "/dev/null/none"
}

/** Only for calls that end before their command begins. */
const call = (args: ReadonlyArray<string>, env: Readonly<Record<string, string>>) =>
  Effect.map(runInProcess(args, { env: { ...needed, ...env } }), ({ status, stderr, stdout }) => {
    assert.strictEqual(stdout, "")
    return { status, said: stderr }
  })

/** A message for users: it names what is wrong and what would be right, and nothing of the program's inside. */
const assertPlain = (said: string, name: string, value: string, what: string) => {
  assert.include(said, name, what)
  assert.include(said, value === "" ? "Expected: " : JSON.stringify(value), what)
  assert.match(said, /Expected: \S/, what)
  assert.notMatch(said, /Schema|Error|config"|RegExp|undefined|\n\s+at /, what)
}

describe("a wrong value", () => {
  it.live("of any flag, given by itself or by its variable, is answered with what is expected", () =>
    Effect.gen(function*() {
      let tried = 0
      for (const { descriptor, path } of commands) {
        const required = descriptor.arguments.filter((argument) => argument.required)
          .map((argument) => argument.name === "ttl" ? "7s" : "7")
        for (const flag of descriptor.flags) {
          const { name } = flag
          const others = descriptor.flags.filter((other) => other !== flag && other.name in neededFlags)
          const operands = [...others.map((other) => `--${other.name}=${neededFlags[other.name]}`), ...required]
          for (const value of free.has(name) || (name === "prefix" && path[0] !== "delete") ? [""] : ["", "?!"]) {
            const what = `${path.join(" ")} --${name}=${value}`
            const byFlag = yield* call([...path, `--${name}=${value}`, ...operands], {})
            tried++
            assert.strictEqual(byFlag.status, 2, what)
            assertPlain(byFlag.said, `--${name}`, value, what)
            // An empty variable counts as none.
            if (value === "" || !hasVariable(flag)) continue
            const variable = environmentName(name)
            const byVariable = yield* call([...path, ...operands], { [variable]: value })
            assert.strictEqual(byVariable.status, 2, `${variable}: ${what}`)
            assertPlain(byVariable.said, variable, value, `${variable}: ${what}`)
          }
        }
      }
      assert.isAbove(tried, 100, "flags are found")
    }))

  it.live("is told programs as one JSON object", () =>
    Effect.gen(function*() {
      for (
        const [args, env] of [
          [["get", "k", "--timeout", "soon", "--json"], {}],
          [["get", "k", "--timeout", "soon"], { DISTKV_JSON: "True" }],
          [["get", "--json"], {}],
          [["keys", "--json"], {}],
          [["start", "--json", "--bootstrap", "--join", "127.0.0.1:1"], {}]
        ] as const
      ) {
        const { said, status } = yield* call(args, env)
        assert.strictEqual(status, 2, args.join(" "))
        const { applied, code, message } = JSON.parse(said)
        assert.deepStrictEqual([code, applied], ["Usage", "no"])
        assert.isAbove(message.length, 10)
      }
      assert.notInclude((yield* call(["get", "--json=false"], {})).said, "{")
    }))
})

/** Secrets as people, editors and orchestrators write them. */
import { assert, describe, it } from "@effect/vitest"
import { ConfigProvider, Effect, Redacted } from "effect"
import * as fs from "node:fs"
import { join } from "node:path"
import { inspect } from "node:util"
import { readSecrets, type SecretOptions } from "../../src/secrets/Secrets.ts"
import { chooseListener, optionsConfig } from "../../src/SshSettings.ts"
import { temporaryDirectory } from "../support/keys.ts"
import { otherSecret, secret } from "../support/replicas.ts"

const read = (options: SecretOptions) => Effect.map(readSecrets(options), (all) => all.map(Redacted.value))

const fileWith = Effect.fnUntraced(function*(content: string | Buffer) {
  const secretFile = join(yield* temporaryDirectory, "secret")
  fs.writeFileSync(secretFile, content)
  return { secretFile }
})

const utf16 = (text: string) => Buffer.from(text, "utf16le")

describe("secrets", () => {
  // fails-with: comments-are-secrets
  it.live("are read from a file in every ordinary form", () =>
    Effect.gen(function*() {
      const crlf = `${secret}\r\n${otherSecret}\r\n`
      const forms = {
        "LF": `${secret}\n${otherSecret}\n`,
        "no last line feed": `${secret}\n${otherSecret}`,
        "CRLF": crlf,
        "CR": `${secret}\r${otherSecret}\r`,
        "commas": `${secret}, ${otherSecret},\n`,
        "blanks": `\n  ${secret}\u00a0\n\n\t${otherSecret} \n\n`,
        "comments": `# The secrets of the cluster, the newest one first\n${secret}\n  # Old\n${otherSecret}\n`,
        "a repetition": `${secret}\n${otherSecret}\n${secret}\n`,
        "BOM": `\ufeff${crlf}`,
        "two joined files with BOM": `\ufeff${secret}\r\n\ufeff${otherSecret}\r\n`,
        "UTF-16": utf16(`\ufeff${crlf}`),
        "UTF-16, big-endian": utf16(`\ufeff${crlf}`).swap16()
      }
      for (const [form, content] of Object.entries(forms)) {
        assert.deepStrictEqual(yield* read(yield* fileWith(content)), [secret, otherSecret], form)
      }
    }))

  it.live("are read through the links of a Kubernetes volume, whatever the mode", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      fs.mkdirSync(join(dir, "..2026_01_01"))
      fs.writeFileSync(join(dir, "..2026_01_01", "secret"), secret)
      fs.symlinkSync("..2026_01_01", join(dir, "..data"))
      fs.symlinkSync("..data/secret", join(dir, "secret"))
      for (const mode of [0o400, 0o440, 0o444, 0o644, 0o777]) {
        fs.chmodSync(join(dir, "secret"), mode)
        assert.deepStrictEqual(yield* read({ secretFile: join(dir, "secret") }), [secret])
      }
    }))

  it.effect("are given as strings, redacted or in a list, and may be any long text", () =>
    Effect.gen(function*() {
      const phrase = 'a phrase with "quotes" = and # signs'
      assert.deepStrictEqual(yield* read({}), [])
      assert.deepStrictEqual(yield* read({ secret: Redacted.make(`${secret},${phrase}\n`) }), [secret, phrase])
      assert.deepStrictEqual(yield* read({ secret: [Redacted.make(secret), "x".repeat(32)] }), [secret, "x".repeat(32)])
    }))

  // fails-with: takes-short-secrets
  it.live("are refused with the cause, which never shows them", () =>
    Effect.gen(function*() {
      const hex = secret.slice(4)
      const wrong: ReadonlyArray<readonly [SecretOptions, string]> = [
        [{ secret: hex.slice(0, 31) }, "too short"],
        [{ secret: [secret, hex.slice(0, 20)] }, "too short"],
        [{ secret: "" }, "is empty"],
        [{ secret: [] }, "is empty"],
        [{ secret: 7 as never }, "must be a string"],
        [{ secret: [1, 2, 3, 4, 5].map((n) => secret + n) }, "at most 4"],
        [{ secret, secretFile: "secret" }, "not both"],
        [{ secret: `"${secret}"` }, "other text around it"],
        [{ secret: `${secret} ${otherSecret}` }, "other text around it"],
        [yield* fileWith(`DISTKV_SECRET=${secret}\n`), "other text around it"],
        [yield* fileWith(`${secret} # new, since the old one was seen in a public log\n`), "other text around it"],
        [yield* fileWith("# nothing but a comment that is long enough\n"), "is empty"],
        [yield* fileWith(Buffer.alloc(40, 0xc3)), "does not contain text"],
        [yield* fileWith(utf16(secret)), "with a byte order mark"],
        [yield* fileWith(`${secret}\n`.repeat(300)), "larger than 16 KiB"],
        [{ secretFile: yield* temporaryDirectory }, "EISDIR"],
        [{ secretFile: join(yield* temporaryDirectory, "absent") }, "absent cannot be read (ENOENT)"],
        ...[secret, `${secret},${otherSecret}`, hex, `${hex.slice(0, 40)}/+a=`].map((secretFile) =>
          [{ secretFile }, "that was named cannot be read"] as const
        )
      ]
      for (const [options, cause] of wrong) {
        const error = yield* Effect.flip(readSecrets(options))
        assert.strictEqual(error._tag, "InvalidRequest")
        assert.include(error.message, cause)
        assert.notInclude(inspect(error), hex.slice(0, 16))
      }
    }))
})

const configure = (env: Record<string, string>) =>
  Effect.provideService(optionsConfig, ConfigProvider.ConfigProvider, ConfigProvider.fromEnv({ env }))

describe("the variables of a replica", () => {
  it.effect("give a redacted secret, unless they name a file", () =>
    Effect.gen(function*() {
      const options = yield* configure({ DISTKV_SECRET: secret })
      assert.deepStrictEqual(yield* read(options), [secret])
      assert.notInclude(inspect(options) + JSON.stringify(options), secret)
      const onlyFile = { dataDir: "./raft", secretFile: "file" }
      assert.deepStrictEqual(yield* configure({ DISTKV_SECRET_FILE: "file" }), onlyFile)
      assert.deepStrictEqual(yield* configure({ DISTKV_SECRET_FILE: "file", DISTKV_SECRET: secret }), onlyFile)
    }))

  it.effect("give the default address of distkv start, but only with a secret", () =>
    Effect.gen(function*() {
      const listening = (env: Record<string, string>) => Effect.map(configure(env), ({ host, port }) => [host, port])
      for (const name of ["DISTKV_PEERS", "DISTKV_JOIN", "DISTKV_START"]) {
        const env = { [name]: "kv:12000", DISTKV_SECRET: secret }
        assert.deepStrictEqual(yield* listening(env), ["0.0.0.0", 12000], name)
        assert.deepStrictEqual(yield* listening({ ...env, DISTKV_RAFT: "[::]:7" }), ["::", 7], name)
      }
      assert.deepStrictEqual(yield* listening({ DISTKV_JOIN: "kv:12000" }), [undefined, undefined])
    }))

  it("choose an interface on which the peers can be reached", () => {
    const cases = [[], ["localhost:1", "127.0.0.1:2"], ["[::1]:1"], ["localhost:1", "kv:1"], ["kv:1", "[fd00::1]:1"]]
    assert.deepStrictEqual(cases.map((peers) => chooseListener(peers).host), [
      "127.0.0.1",
      "127.0.0.1",
      "::1",
      "0.0.0.0",
      "::"
    ])
    assert.isTrue(chooseListener(["kv:12000"]).dualStack)
  })
})

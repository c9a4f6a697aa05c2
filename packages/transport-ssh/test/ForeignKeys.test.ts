import { Keys } from "@distkv/transport-ssh"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { generateKeyPairSync, type KeyObject } from "node:crypto"
import * as fs from "node:fs"
import * as path from "node:path"
import { describe } from "vitest"
import { temporaryDirectory } from "./support/keys.ts"

const has = (program: string): boolean => spawnSync(program, ["-?"]).error === undefined

const pkcs8 = (key: KeyObject, passphrase?: string): string =>
  key.export({
    type: "pkcs8",
    format: "pem",
    ...(passphrase === undefined ? {} : { cipher: "aes-256-cbc", passphrase })
  }).toString()

/** A directory with this text as its private key file. */
const directoryWith = Effect.fnUntraced(function*(text: string | Uint8Array) {
  const dir = yield* temporaryDirectory
  const file = path.join(dir, "id_ed25519")
  fs.writeFileSync(file, text, { mode: 0o600 })
  return { dir, file }
})

/** Runs the command suggested in an error message, and returns its output. */
const followed = (message: string, advice: RegExp): string => {
  const [, command = ""] = advice.exec(message) ?? []
  assert.notStrictEqual(command, "", message)
  const { status, stderr, stdout } = spawnSync("sh", ["-c", command], { encoding: "utf8" })
  assert.strictEqual(status, 0, `${command}: ${stderr}`)
  return stdout
}

describe("private keys of other programs", () => {
  it.effect("reads every type in PKCS#8, as openssl writes it", () =>
    Effect.gen(function*() {
      const made = [
        generateKeyPairSync("ed25519"),
        generateKeyPairSync("rsa", { modulusLength: 2048 }),
        generateKeyPairSync("ec", { namedCurve: "P-256" })
      ]
      const types: Array<string> = []
      for (const { privateKey } of made) {
        types.push((yield* Keys.show((yield* directoryWith(pkcs8(privateKey))).dir)).type)
      }
      assert.deepStrictEqual(types, ["ssh-ed25519", "ssh-rsa", "ecdsa-sha2-nistp256"])
    }))

  it.effect("reads a key that an editor saved with a byte order mark, in UTF-16 or with other line ends", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const { key } = yield* Keys.init(dir)
      const text = fs.readFileSync(key.file, "utf8")
      const utf16 = Buffer.from(`\uFEFF${text}`, "utf16le")
      for (const saved of [`\uFEFF${text}`, utf16, text.replaceAll("\n", "\r\n"), text.replaceAll("\n", " \n")]) {
        assert.strictEqual((yield* Keys.show((yield* directoryWith(saved)).dir)).publicKey, key.publicKey)
      }
    }))

  it.effect("refuses an encrypted key, and says how to decrypt it", ({ skip }) =>
    Effect.gen(function*() {
      if (!has("openssl")) skip("there is no openssl")
      const { dir, file } = yield* directoryWith(pkcs8(generateKeyPairSync("ed25519").privateKey, "secret"))
      const { message } = yield* Effect.flip(Keys.show(dir))
      // Supplies the passphrase, for which openssl would prompt.
      followed(message.replace("openssl pkey", "openssl pkey -passin pass:secret"), /run (openssl .*) and replace/)
      fs.renameSync(`${file}.new`, file)
      assert.strictEqual((yield* Keys.show(dir)).type, "ssh-ed25519")
    }))
})

describe("public keys of other programs", () => {
  it.effect("names the command that converts PuTTY's format", ({ skip }) =>
    Effect.gen(function*() {
      if (!has("ssh-keygen")) skip("there is no ssh-keygen")
      const dir = yield* temporaryDirectory
      const { key } = yield* Keys.init(dir)
      const exported = path.join(dir, "exported")
      fs.writeFileSync(exported, spawnSync("ssh-keygen", ["-e", "-f", `${key.file}.pub`]).stdout)
      const other = yield* temporaryDirectory
      const { message } = yield* Effect.flip(Keys.authorize(other, exported))
      const { added } = yield* Keys.authorize(other, followed(message, /run (ssh-keygen .*) and use/))
      assert.deepStrictEqual(added.map((one) => one.publicKey), [key.publicKey])
    }))

  it.effect("names other unsupported formats", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const { publicKey } = generateKeyPairSync("ed25519")
      const cases: ReadonlyArray<readonly [content: string | Uint8Array, names: string]> = [
        [publicKey.export({ type: "spki", format: "pem" }), "PEM"],
        ["PuTTY-User-Key-File-3: ssh-ed25519\n", "puttygen"]
      ]
      for (const [content, names] of cases) {
        const file = path.join(dir, "given")
        fs.writeFileSync(file, content)
        assert.include((yield* Effect.flip(Keys.authorize(dir, file))).message, names)
      }
    }))
})

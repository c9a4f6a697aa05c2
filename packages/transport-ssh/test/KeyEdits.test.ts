import { lockFile } from "@distkv/files"
import { Keys } from "@distkv/transport-ssh"
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Fiber } from "effect"
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { describe } from "vitest"
import { temporaryDirectory } from "./support/keys.ts"

/** A data directory with its keys, and the keys of other nodes. */
const prepared = Effect.fnUntraced(function*(others: number) {
  const dir = yield* temporaryDirectory
  yield* Keys.init(dir)
  const made = yield* Effect.forEach(
    Array.from({ length: others }, (_, i) => `other-${i}`),
    (comment) => Effect.flatMap(temporaryDirectory, (other) => Keys.init(other, { comment }))
  )
  return { dir, file: path.join(dir, "authorized.keys"), others: made.map(({ key }) => key) }
})

/** A directory that this test removes itself, as it runs without a scope. */
const withDirectory = (test: (dir: string) => void) => () => {
  const dir = fs.mkdtempSync(path.join(os.tmpdir(), "distkv-keys-"))
  try {
    test(dir)
  } finally {
    fs.rmSync(dir, { recursive: true })
  }
}

describe("changing authorized.keys", () => {
  it(
    "is synchronous, as making keys is",
    withDirectory((dir) => {
      const own = Effect.runSync(Keys.init(path.join(dir, "new/n1")))
      assert.isTrue(own.created)
      const { key } = Effect.runSync(Keys.init(path.join(dir, "n2")))
      const { added } = Effect.runSync(Keys.authorize(path.join(dir, "new/n1"), key.line))
      assert.deepStrictEqual(added.map(({ fingerprint }) => fingerprint), [key.fingerprint])
      const revoked = Effect.runSync(Keys.revoke(path.join(dir, "new/n1"), key.fingerprint))
      assert.deepStrictEqual(revoked.map(({ fingerprint }) => fingerprint), [key.fingerprint])
    })
  )

  it.live("waits until another holder releases the lock of the file", () =>
    Effect.gen(function*() {
      const { dir, file, others: [other] } = yield* prepared(1)
      const lock = yield* Effect.promise(() => lockFile(file))
      const adding = yield* Effect.forkChild(Keys.authorize(dir, other!.line), { startImmediately: true })
      assert.strictEqual((yield* Keys.list(dir)).keys.length, 1)
      lock.release()
      assert.isTrue(Exit.isSuccess(yield* Fiber.await(adding)))
      assert.strictEqual((yield* Keys.list(dir)).keys.length, 2)
    }))

  it.effect("loses no change if keys are authorised and revoked concurrently", () =>
    Effect.gen(function*() {
      const { dir, others } = yield* prepared(6)
      const [revoked, ...added] = others
      yield* Keys.authorize(dir, revoked!.line)
      yield* Effect.all([
        ...added.slice(0, 3).map((key) => Keys.authorize(dir, key.line)),
        Keys.revoke(dir, revoked!.fingerprint),
        ...added.slice(3).map((key) => Keys.authorize(dir, key.line))
      ], { concurrency: "unbounded" })
      const trusted = (yield* Keys.list(dir)).keys.filter((key) => !key.own).map((key) => key.comment)
      assert.deepStrictEqual(trusted.sort(), ["other-1", "other-2", "other-3", "other-4", "other-5"])
    }))

  it.effect("keeps the bytes of all other lines, whatever their encoding", () =>
    Effect.gen(function*() {
      const { dir, file, others: [first, second] } = yield* prepared(2)
      const before = Buffer.concat([
        Buffer.from(`# M\xFCller\r\n${first!.publicKey} J\xFCrgen\r\n`, "latin1"),
        Buffer.from("# \xFF\0\xFE without an end", "latin1")
      ])
      fs.writeFileSync(file, before)
      yield* Keys.authorize(dir, second!.line)
      assert.deepStrictEqual(fs.readFileSync(file), Buffer.concat([before, Buffer.from(`\n${second!.line}\n`)]))
      yield* Keys.revoke(dir, second!.fingerprint)
      assert.deepStrictEqual(fs.readFileSync(file), Buffer.concat([before, Buffer.from("\n")]))
    }))

  it.effect("changes the target of a link and keeps its permissions", () =>
    Effect.gen(function*() {
      const { dir, file, others: [other] } = yield* prepared(1)
      const shared = path.join(yield* temporaryDirectory, "shared")
      fs.renameSync(file, shared)
      fs.chmodSync(shared, 0o640)
      fs.symlinkSync(shared, file)
      yield* Keys.authorize(dir, other!.line)
      assert.include(fs.readFileSync(shared, "utf8"), other!.line)
      yield* Keys.revoke(dir, other!.fingerprint)
      assert.notInclude(fs.readFileSync(shared, "utf8"), other!.line)
      assert.isTrue(fs.lstatSync(file).isSymbolicLink())
      assert.strictEqual(fs.statSync(shared).mode & 0o777, 0o640)
    }))

  it.effect("refuses to add to a file in UTF-16 without a byte order mark", () =>
    Effect.gen(function*() {
      const { dir, file, others: [other] } = yield* prepared(1)
      const before = Buffer.from(fs.readFileSync(file, "utf8"), "utf16le")
      fs.writeFileSync(file, before)
      assert.include((yield* Effect.flip(Keys.authorize(dir, other!.line))).message, "save it as UTF-8")
      assert.deepStrictEqual(fs.readFileSync(file), before)
    }))

  it.effect("adds to a file in UTF-16, and revokes from it", () =>
    Effect.gen(function*() {
      const { dir, file, others: [kept, revoked] } = yield* prepared(2)
      const saveAsUtf16 = () => fs.writeFileSync(file, `\uFEFF${fs.readFileSync(file, "utf8")}`, "utf16le")
      const listKeys = Effect.map(Keys.list(dir), ({ keys }) => keys.map(({ publicKey }) => publicKey))
      yield* Keys.authorize(dir, kept!.line)
      const before = yield* listKeys
      saveAsUtf16()
      yield* Keys.authorize(dir, revoked!.line)
      saveAsUtf16()
      assert.sameMembers(yield* listKeys, [...before, revoked!.publicKey])
      yield* Keys.revoke(dir, revoked!.fingerprint)
      assert.deepStrictEqual(yield* listKeys, before)
    }))
})

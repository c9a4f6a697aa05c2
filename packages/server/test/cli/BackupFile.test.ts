import { emptyMembership, type LogIndex, type Revision, SnapshotWriter, type Term } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { gzipSync, zstdCompressSync } from "node:zlib"
import { openBackup } from "../../src/cli/offline/BackupFile.ts"
import { temporaryDirectory } from "../process/TestNode.ts"
import { runInProcess } from "./InProcess.ts"

const chunks: Array<Uint8Array> = []
new SnapshotWriter({
  clusterId: null,
  last: { term: 1 as Term, index: 7 as LogIndex },
  membership: emptyMembership,
  revision: 7 as Revision,
  compactRevision: 7 as Revision,
  historyBytes: 0,
  historyCutBytes: 0,
  keys: 0,
  digest: null
}, (chunk) => chunks.push(chunk)).end()
const backup = Buffer.concat(chunks)

const firstPiece = (file: string) => Effect.scoped(Effect.flatten(openBackup(file)))

describe("the file of a backup", () => {
  it.live("is read as it is, also if a part of it is damaged or missing", () =>
    Effect.gen(function*() {
      const file = path.join(yield* temporaryDirectory, "b")
      for (let at = 0; at < 30; at++) {
        const damaged = Buffer.from(backup)
        damaged[at] = damaged[at]! ^ 255
        fs.writeFileSync(file, damaged)
        assert.isTrue(damaged.equals((yield* firstPiece(file)) ?? new Uint8Array(0)), `byte ${at}`)
      }
      fs.writeFileSync(file, backup.subarray(0, 20))
      assert.lengthOf((yield* firstPiece(file)) ?? [], 20)
    }))

  // fails-with: verify-ignores-the-end-of-a-backup
  it.live("is sound for verify only if it is whole and unchanged", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const file = path.join(dir, "b")
      const verify = (content: Uint8Array, ...flags: ReadonlyArray<string>) =>
        Effect.suspend(() => {
          fs.writeFileSync(file, content)
          return runInProcess(["verify", file, ...flags])
        })
      const sound = yield* verify(backup)
      assert.strictEqual(sound.status, 0, sound.stderr)
      assert.match(sound.stdout, new RegExp(`0 keys as of revision 7, ${backup.length} bytes\n.*sound`, "u"))
      const flipped = backup.map((byte, at) => at === backup.length - 5 ? byte ^ 1 : byte)
      const cases = [
        [backup.subarray(0, -1), /truncated/u],
        [flipped, /checksum/u],
        [Buffer.concat([backup, backup]), /checksum|after its end/u]
      ] as const
      for (const [content, problem] of cases) {
        const { status, stdout } = yield* verify(content, "--json")
        const report = JSON.parse(stdout)
        assert.deepStrictEqual([status, report.sound], [1, false])
        assert.match(report.problems[0], problem)
      }
      assert.match((yield* runInProcess(["verify", dir])).stderr, /is a directory: .* --data-dir/u)
    }))

  it.live("of another kind is refused with what it seems to be", () =>
    Effect.gen(function*() {
      const dir = yield* temporaryDirectory
      const file = path.join(dir, "b")
      const cases: ReadonlyArray<readonly [Uint8Array | string, RegExp]> = [
        ["", /b is not a backup made by distkv: it is empty$/u],
        [gzipSync(backup), /with gzip\b.* gunzip$/u],
        [zstdCompressSync(backup), /with zstd\b.* unzstd$/u],
        ["age-encryption.org/v1\n-> X25519 ", /encrypted with age\b.* age --decrypt$/u],
        ["k,v\nä,1\n", /: it is a text file$/u],
        [Buffer.from("\ufeff{}", "utf16le"), /: it is a text file$/u],
        [new Uint8Array(4096), /made by distkv$/u]
      ]
      for (const [content, words] of cases) {
        fs.writeFileSync(file, content)
        assert.match((yield* Effect.flip(firstPiece(file))).message, words)
      }
      assert.match((yield* Effect.flip(firstPiece(dir))).message, /is a directory/u)
      assert.match((yield* Effect.flip(firstPiece(path.join(dir, "c")))).message, /cannot be read: ENOENT/u)
    }))
})

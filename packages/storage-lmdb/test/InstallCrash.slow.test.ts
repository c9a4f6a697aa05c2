import type { Key, PastStore } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { readdirSync } from "node:fs"
import { join } from "node:path"
import { crc32 } from "node:zlib"
import { runUntil } from "./child.ts"
import { countRows } from "./damage.ts"
import { openDirectory, temporaryDirectory } from "./directories.ts"
import { entryAt } from "./entryAt.ts"
import { goneKey, installedKeys, installedValue } from "./installs.ts"

const cycles = 14

const everything = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }

/** The value of a key at a revision; null if it was absent. */
const textAt = (past: PastStore, key: Key, at: number): string | null => {
  const entry = entryAt(past, key, at)
  return entry === null ? null : Buffer.from(entry.value).toString()
}

/** The number of the stored state, which must be complete; 0 if there is none. */
const found = (directory: string) =>
  Effect.scoped(Effect.gen(function*() {
    const { log, state } = yield* openDirectory({ directory, log: undefined })
    yield* log.recover
    const n = (yield* state.recover)?.applied.index ?? 0
    const values = new Set([...state.scanUnsafe(everything)].map(({ value }) => Buffer.from(value).toString()))
    const keys = [...state.scanUnsafe({ ...everything, keysOnly: true })].length
    assert.strictEqual(keys, n === 0 ? 0 : installedKeys, `state ${n}`)
    assert.deepStrictEqual([...values], n === 0 ? [] : [installedValue(n)])
    if (n > 0) {
      const past = [n, n + 1, n + 2].map((at) => textAt(state.past!, goneKey, at))
      assert.deepStrictEqual(past, [null, installedValue(n), null])
      assert.strictEqual(textAt(state.past!, "key0" as Key, n), installedValue(n))
    }
    return n
  }))

/** Numbers of rows in both generations of the sub-databases; only one generation may have any. */
const rowsOf = (directory: string) => {
  const path = join(directory, "state.mdb")
  const tables = ["kv", "kv.1", "large", "large.1", "history", "history.1", "deleted", "deleted.1"]
  return Effect.forEach(tables, (rows) => countRows(path, rows))
}

describe("a node that is killed while snapshots are built, received, prepared and installed", () => {
  // scenario: S06
  it.live(
    `has either the old or the new state, complete, and no remains, ${cycles} times`,
    () =>
      Effect.gen(function*() {
        const directory = yield* temporaryDirectory
        let before = 0
        const killedAt = new Map<string, number>()
        for (let cycle = 0; cycle < cycles; cycle++) {
          // Killed a varying number of lines after the start of a varying step: within that step or in one of the next.
          const step = ["receiving", "preparing", "installing", "preparing"][cycle % 4]!
          const more = crc32(`cycle ${cycle}`) % 40
          const wanted = before + 1 + cycle % 2
          const lines = yield* runUntil("install.ts", [directory, String(before)], (sofar) => {
            const at = sofar.indexOf(`${step} ${wanted}`)
            return at >= 0 && sofar.length > at + more
          })
          const steps = lines.filter((line) => line !== "tick")
          const installed = steps.filter((line) => line.startsWith("installed")).length
          const [last = ""] = (steps.filter((line) => !line.startsWith("built")).at(-1) ?? "").split(" ")
          killedAt.set(last, (killedAt.get(last) ?? 0) + 1)

          const now = yield* found(directory)
          assert.oneOf(now, [before + installed, before + installed + 1], `cycle ${cycle}, killed after ${last}`)
          before = now
          assert.deepStrictEqual(readdirSync(directory).filter((name) => name.endsWith(".snapshot")), [])
          const rows = yield* rowsOf(directory)
          const isInstalled = now === 0 ? 0 : 1
          for (const [i, expected] of [installedKeys, installedKeys + 1, 1, 1].entries()) {
            const both = rows.slice(2 * i, 2 * i + 2)
            assert.sameMembers(both, [0, isInstalled * expected], `table ${i}`)
          }
        }
        assert.isAtLeast(before, cycles / 2, "too few installs to prove anything")
        assert.isAtLeast(killedAt.size, 2, `killed in ${[...killedAt.keys()].join(", ")} only`)
      }),
    240_000
  )
})

/** The arithmetic by which the part `meter` passes or fails. */
import { expect, it } from "vitest"
import { attribute } from "../../bench/meter/Attribution.ts"
import { isRegression, tabulateTop } from "../../bench/meter/Comparison.ts"
import { redisThread, type RowCounts } from "../../bench/meter/Counts.ts"
import { makeSourceFinder } from "../../bench/meter/Sources.ts"

const perfMap = `0x1000 40 JS:+append /app/node_modules/log/Log.js:3:9
0x1040 40 JS:^send node:net:7:1
0x1080 40 JS:+a [worker eval]:2:9000`
const findSource = makeSourceFinder(perfMap, "no-such.map")

/** Ten calls, in which the three functions have these costs for each call. */
const count = (append: number, send: number, thread: number): RowCounts => {
  const line = (tally: string, address: number, cost: number, symbol = ""): string =>
    [tally, address, cost * 50_000, 0, 0, 0, symbol].join("\t")
  const lines = [
    line("main", 0x103f, append),
    line("main", 0x1040, send),
    line("other", 0x1090, thread),
    line("own", 0x9000, append + send + thread, "mdb_put(MDB_txn*)")
  ]
  return { polls: 1, ...attribute(lines.join("\n"), 10, findSource) }
}

it("counts each instruction once for its source, and once for its kind", () => {
  expect(count(60, 30, 10)).toMatchObject({
    instructions: 500_000,
    sources: { "log/Log.js\tappend": 60, "node:net\tsend": 30, [`${redisThread}\t`]: 10 },
    kinds: { "LMDB\tmdb_put": 100 }
  })
})

it("refuses a row without counts, which would pass as a gain", () => {
  expect(() => attribute("", 10, findSource)).toThrow("counted nothing")
})

it("takes more than 3 % for a regression", () => {
  const judge = (append: number): boolean =>
    isRegression({ name: "set", before: count(60, 30, 10), now: count(append, 30, 10) })
  expect([10, 62.9, 63.1].map(judge)).toEqual([false, false, true])
})

it("lists the largest changes in both directions, and Redis' thread as one if a side has no map of it", () => {
  const sources = { "log/Log.js\tappend": 61, [`${redisThread} A.ts\ta`]: 8, [`${redisThread} B.ts\tb`]: 7 }
  const [files] = tabulateTop({ name: "set", before: count(60, 30, 10), now: { ...count(61, 0, 15), sources } }, 2)
  expect(files?.rows).toEqual([["node:net", "0.00", "-30.00", "-30.00"], [redisThread, "15.00", "5.00", "5.00"]])
})

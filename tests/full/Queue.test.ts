import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, beforeEach, expect, it, vi } from "vitest"
import { findCitedVariants } from "./Citations.ts"
import type { Part } from "./Parts.ts"
import { runQueue } from "./Queue.ts"
import { readRecord, type Run } from "./Record.ts"
import { describeStatus } from "./Reports.ts"

let recordFile = ""
let isChanged = false

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["Date", "performance"] })
  const folder = mkdtempSync(join(tmpdir(), "distkv-queue-"))
  writeFileSync(recordFile = join(folder, "record.txt"), "")
  isChanged = false
  return () => {
    vi.useRealTimers()
    rmSync(folder, { recursive: true })
  }
})

const hasChanged = (): boolean => isChanged
const waitADay = (): void => void vi.advanceTimersByTime(86_400_000)

/** Each letter is a variant of ten minutes. */
const makePart = (name: string, more: Partial<Part> = {}): Part => ({
  name,
  variants: Array.from(name, (letter) => ({ name: letter, commands: [] })),
  perRound: 1,
  ...more
})

/** In a text, each letter is a part. Returns the variants that ran. */
const run = async (
  parts: string | ReadonlyArray<Part>,
  minutes = Infinity,
  judge = (_name: string): Run["result"] => "passed"
) => {
  const done = await runQueue(typeof parts === "string" ? Array.from(parts, (name) => makePart(name)) : parts, {
    recordFile,
    commit: "abc",
    hasChanged,
    seconds: 60 * minutes,
    runVariant: async ({ name }) => {
      vi.advanceTimersByTime(600_000)
      return { result: judge(name), cpuSeconds: 7 }
    }
  })
  return [...done.keys()].join("")
}

it("runs new parts first, and then each in turn, also if it takes longer than the whole time", async () => {
  for (const name of "abc") await run(name, 10)
  expect([await run("abcd", 25), await run("abcd", 5), await run("abcd", 30)]).toEqual(["da", "b", "cda"])
})

it("takes the variants of each part that ran longest ago", async () => {
  const parts = [makePart("abc"), makePart("vwxyz", { perRound: 2 })]
  expect([await run(parts), await run(parts), await run(parts), await run(parts)]).toEqual(["avw", "bxy", "czv", "awx"])
})

it("runs failed parts first, then cited ones, new ones, those of compatibility, and the oldest", async () => {
  await run("poucf", Infinity, (name) => name === "f" ? "failed" : "passed")
  waitADay()
  const parts = [
    ...Array.from("opnf", (name) => makePart(name)),
    makePart("u", { priority: "compatibility" }),
    makePart("c", { priority: "cited" })
  ]
  expect(await run(parts)).toBe("fcnupo")
})

it("continues a round over several calls, and does not begin each with the cited parts", async () => {
  const parts = [makePart("a"), makePart("b"), makePart("xyz", { perRound: 2 }), makePart("c", { priority: "cited" })]
  await run(parts)
  waitADay()
  expect([await run(parts, 20), await run(parts, 20), await run(parts, 10)]).toEqual(["ca", "zb", "x"])
})

it("runs failed parts first, with their seeds, and for half of the time at most", async () => {
  for (const name of "abcxyz") await run(name, 10, () => name < "x" ? "passed" : "failed")
  const before = readRecord(recordFile)
  expect(await run("abcxyz", 40)).toBe("xyab")
  expect(readRecord(recordFile).get("x")).toMatchObject({ result: "passed", seed: before.get("x")!.seed })
  expect(await run("abcxyz", 20)).toBe("zc")
})

it("continues the rotation while one variant keeps failing, and remembers its failures after a pass", async () => {
  const failA = () => run([makePart("abc")], Infinity, (name) => name === "a" ? "failed" : "passed")
  expect([await failA(), await failA(), await failA(), await run([makePart("abc")])]).toEqual(["a", "ab", "ac", "ab"])
  expect(readRecord(recordFile).get("a")).toMatchObject({ result: "passed", failures: 3, cpuSeconds: 7 })
})

it("repeats a variant with files only after they have changed, or after it has failed", async () => {
  const parts = [makePart("a", { variants: [{ name: "a", commands: [], files: ["deploy"] }] })]
  expect([await run(parts, 10, () => "failed"), await run(parts), await run(parts)]).toEqual(["a", "a", ""])
  isChanged = true
  expect(await run(parts)).toBe("a")
})

it("continues with the part that was interrupted", async () => {
  for (const name of "abc") await run(name, 10)
  const dieAtB = (name: string): Run["result"] => name === "b" ? assert.fail("killed") : "passed"
  await expect(run("abc", 30, dieAtB)).rejects.toThrow("killed")
  expect(await run("abc", 30)).toBe("bca")
})

it("keeps only the later run of a variant after a merge, and the failure of the earlier one", async () => {
  await run("a", 10, () => "failed")
  const older = readFileSync(recordFile)
  writeFileSync(recordFile, "")
  await run("a", 10)
  appendFileSync(recordFile, older)
  await run("b", 10)
  expect(readFileSync(recordFile, "utf8").match(/(?<=^a +)\w+/gm)).toEqual(["passed"])
  expect(readRecord(recordFile).get("a")?.failures).toBe(1)
})

it("tells the parts that have not passed since the release, and the oldest variant", async () => {
  await run("ad")
  const release = { version: "1.0.0", atMs: Date.now() }
  await run("bf", Infinity, (name) => name === "f" ? "failed" : "passed")
  const history = { runs: readRecord(recordFile), hasChanged }
  expect(describeStatus(["abc", "d", "ef", "g"].map((name) => makePart(name)), history, release)).toEqual([
    expect.stringMatching(/^d +passed /),
    expect.stringMatching(/^f +failed /),
    expect.stringMatching(/^g +never ran$/),
    "3 of 4 parts have not passed since 1.0.0",
    "3 variants never ran, such as c",
    expect.stringMatching(/^The oldest variant is a,/)
  ])
})

it("counts a part as passed only after a whole round, and with the files of today", async () => {
  const release = { version: "1.0.0", atMs: Date.now() }
  await run("axy")
  const variants = [{ name: "x", commands: [] }, { name: "y", commands: [], files: ["deploy"] }]
  const parts = [makePart("abc", { perRound: 2 }), makePart("xy", { variants })]
  const listOpen = () =>
    describeStatus(parts, { runs: readRecord(recordFile), hasChanged }, release).join("\n").match(/^\w(?=  )/gm)
  expect(listOpen()).toEqual(["b"])
  isChanged = true
  expect(listOpen()).toEqual(["b", "y"])
})

it("reads a line without CPU time and failures, as a merge with an older branch brings", () => {
  writeFileSync(recordFile, "a failed abc 2026-01-01T00:00:00.000Z   119 34\n")
  expect(readRecord(recordFile).get("a")).toMatchObject({ seconds: 119, cpuSeconds: undefined, failures: 1, seed: 34 })
})

it("refuses a guarantee that cites a test which is in neither the gate nor the queue", () => {
  const files = ["test/Gate.slow.test.ts", "test/Queued.long.test.ts", "test/Forgotten.long.test.ts"]
  const variants = ["npm test -- --full test/Queued.long.test.ts", "npm run chaos -- flood"]
    .map((command) => ({ name: command, commands: [command] }))
  const cite = (cell: string) => [...findCitedVariants(`| A \`promise\`. | ${cell} |`, files, variants)]
  expect(cite("I1, `Gate.slow.test.ts`")).toEqual([])
  expect(cite("`Queued.long.test.ts`, `npm run chaos -- flood`")).toEqual(variants)
  for (const test of ["Forgotten.long.test.ts", "Gone.test.ts", "npm run chaos -- gone"]) {
    expect(() => cite(`\`${test}\``)).toThrow(`cites ${test}, which is in neither`)
  }
})

import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, beforeEach, expect, it, vi } from "vitest"
import { runQueue } from "./Queue.ts"
import { readRecord, type Run } from "./Record.ts"

let recordFile = ""

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["Date", "performance"] })
  const folder = mkdtempSync(join(tmpdir(), "distkv-queue-"))
  writeFileSync(recordFile = join(folder, "record.txt"), "")
  return () => {
    vi.useRealTimers()
    rmSync(folder, { recursive: true })
  }
})

/** Each letter is a part of ten minutes. Returns those that ran. */
const run = async (names: string, minutes: number, judge = (_name: string): Run["result"] => "passed") => {
  const done = await runQueue(Array.from(names, (name) => ({ name, commands: [] })), {
    recordFile,
    commit: "abc",
    seconds: 60 * minutes,
    runPart: async ({ name }) => {
      vi.advanceTimersByTime(600_000)
      return judge(name)
    }
  })
  return [...done.keys()].join("")
}

it("runs new parts first, and then each in turn, also if it takes longer than the whole time", async () => {
  for (const name of "abc") await run(name, 10)
  expect([await run("abcd", 25), await run("abcd", 5), await run("abcd", 30)]).toEqual(["da", "b", "cda"])
})

it("runs failed parts first, with their seeds, and for half of the time at most", async () => {
  for (const name of "abcxyz") await run(name, 10, () => name < "x" ? "passed" : "failed")
  const before = readRecord(recordFile)
  expect(await run("abcxyz", 40)).toBe("xyab")
  expect(readRecord(recordFile).get("x")).toMatchObject({ result: "passed", seed: before.get("x")!.seed })
  expect(await run("abcxyz", 20)).toBe("zc")
})

it("continues with the part that was interrupted", async () => {
  for (const name of "abc") await run(name, 10)
  const dieAtB = (name: string): Run["result"] => name === "b" ? assert.fail("killed") : "passed"
  await expect(run("abc", 30, dieAtB)).rejects.toThrow("killed")
  expect(await run("abc", 30)).toBe("bca")
})

it("keeps only the later run of a part after a merge", async () => {
  await run("a", 10)
  const older = readFileSync(recordFile)
  await run("a", 10, () => "failed")
  appendFileSync(recordFile, older)
  await run("b", 10)
  expect(readFileSync(recordFile, "utf8").match(/(?<=^a +)\w+/gm)).toEqual(["failed"])
})

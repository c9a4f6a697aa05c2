import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it } from "vitest"
import type { Part } from "./Parts.ts"
import { forgetParts, runParts } from "./Progress.ts"

it("a second run repeats only the parts that failed or were forgotten", async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-full-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const parts: ReadonlyArray<Part> = [
    { name: "a", script: ["bad"], keepsResults: true, drawsSeeds: true },
    { name: "b", script: ["good"] },
    { name: "c", script: ["good", "too"] }
  ]
  const scripts: Array<Part["script"]> = []
  const run = async (): Promise<ReadonlyArray<string>> => {
    const verdicts = await runParts(folder, parts, async (script) => {
      scripts.push(script)
      return script[0] === "good"
    })
    return verdicts.map(({ result }) => result)
  }
  expect(await run()).toEqual(["FAILED", "passed", "passed"])
  forgetParts(folder, parts.slice(2))
  expect(await run()).toEqual(["FAILED", "passed before", "passed"])
  const resumed = ["bad", "--from", String(Number(scripts[0]?.[2])), "--results", join(folder, "a", "results.json")]
  expect(scripts).toEqual([resumed, ["good"], ["good", "too"], resumed, ["good", "too"]])
})

import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished, vi } from "vitest"
import { readMutants } from "../mutants/list.mjs"
import { parts } from "./Parts.ts"
import { readRecord } from "./Record.ts"
import { planRound } from "./Round.ts"
import { runVariantIn } from "./Running.ts"
import { variants } from "./Variants.ts"

// Loading the parts fails if a guarantee cites a test that is in neither the gate nor the queue.

it("has each variant in one part, and each mutant in one variant", () => {
  const inParts = parts.flatMap((part) => part.variants)
  expect(inParts.map(({ name }) => name).sort()).toEqual(variants.map(({ name }) => name).sort())
  const mutants = inParts.flatMap(({ commands }) => /^npm run mutants -- --only (.*)/.exec(commands[0]!)?.[1] ?? [])
  expect(mutants.join().split(",").sort()).toEqual([...readMutants().keys()].sort())
})

it("runs the cited tests, and all upgrades and rollbacks, in each round", () => {
  const runs = readRecord(join(import.meta.dirname, "record.txt"))
  const round = planRound(parts, { runs, hasChanged: () => false }).map(({ variant }) => variant)
  const wanted = variants.filter(({ commands, name }) =>
    ["chaos-flood", "extended-misuse"].includes(name) ||
    (!name.startsWith("mutants-") && /upgrade|rollback/.test(`${name} ${commands.join()}`))
  )
  expect(wanted.length).toBeGreaterThan(15)
  expect(round).toEqual(expect.arrayContaining(wanted))
})

it("adds up the CPU time of a variant's commands, and keeps the log of a failure after a pass", async () => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-queue-"))
  const printing = vi.spyOn(console, "log").mockReturnValue()
  onTestFinished(() => {
    printing.mockRestore()
    rmSync(folder, { recursive: true })
  })
  const work = `"${process.execPath}" -e 'while (process.cpuUsage().user + process.cpuUsage().system < 8e5);'`
  const run = (...commands: ReadonlyArray<string>) => runVariantIn(folder, folder)({ name: "a", commands }, 5)
  expect(await run(`${work}; echo seed $SEED; exit 3`, work)).toEqual({ result: "failed", cpuSeconds: 2 })
  expect(await run("true")).toEqual({ result: "passed", cpuSeconds: 0 })
  expect(readFileSync(join(folder, "a.failed.log"), "utf8")).toBe("seed 5\n")
}, 60_000)

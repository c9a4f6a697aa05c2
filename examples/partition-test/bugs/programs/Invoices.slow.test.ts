import assert from "node:assert/strict"
import { globSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { beforeAll, describe, expect, vi } from "vitest"

// The tutorial shows the lines from here to the end of `expectUniqueNumbers`.
import { explore, type ExploreOptions, program } from "distkv/promises/testing"
import { it } from "vitest"

const expectUniqueNumbers = (file: string, options?: ExploreOptions) =>
  explore(() => ({
    service: program(new URL(file, import.meta.url)),
    actions: { invoice: async (app) => (await app.fetch("/invoices/figs", { method: "POST" })).json() },
    model: { initial: 0, invoice: (last) => [last + 1, last + 1] }
  }), options)

describe("the test of the tutorial fails, and writes a report", { fails: true }, () => {
  beforeAll(() => {
    const folder = mkdtempSync(join(tmpdir(), "distkv-tutorial-"))
    vi.stubEnv(process.platform === "win32" ? "TEMP" : "TMPDIR", folder)
    return () => {
      vi.unstubAllEnvs()
      const reports = globSync("*/*.html", { cwd: folder }).map((file) => readFileSync(join(folder, file), "utf8"))
      rmSync(folder, { recursive: true })
      assert.match(reports.join(), /but the model answers/)
    }
  })

  it("numbers invoices", () => expectUniqueNumbers("./invoices.ts"), 120_000)
})

it("finds the number that two replicas give out, and the repair passes those steps", async () => {
  const options = { seed: 1, reportDir: false } as const
  const { message, steps } = await expectUniqueNumbers("./invoices.ts", options).catch((error) => error)
  expect(message).toMatch(/answered 1, but the model answers 2/)
  await expectUniqueNumbers("./invoicesRepaired.ts", { ...options, steps })
})

import { assert, describe, it } from "@effect/vitest"
import { execFile } from "node:child_process"
import * as path from "node:path"

describe("the shop with a durable workflow", () => {
  it("ships one order and refunds the other, each charged once, although a process is killed", async () => {
    const output = await new Promise<string>((resolve, reject) => {
      execFile(
        process.execPath,
        [path.join(import.meta.dirname, "demo.ts")],
        { timeout: 240_000 },
        (error, stdout) => error === null ? resolve(stdout) : reject(new Error(stdout, { cause: error }))
      )
    })
    assert.deepStrictEqual(output.match(/^(Order.*|Killed|Ledger.*)/gm), [
      "Order 1 (a book) at shop1: 202 Accepted",
      "Order 2 (a unicorn) at shop2: 202 Accepted",
      "Order 3 (a lamp) at shop3: 429 Too Many Requests",
      "Killed",
      "Ledger of order 1: charge, ship",
      "Ledger of order 2: charge, refund"
    ], output)
    // A report is repeated only if its process is lost while it runs, never because there are several processes.
    const reports = output.match(/report for .*/g) ?? []
    assert.isBelow(reports.length, 2 * new Set(reports).size, output)
  }, 250_000)
})

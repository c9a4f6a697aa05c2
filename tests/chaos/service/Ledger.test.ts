import { expect, it } from "vitest"
import { Ledger } from "./Ledger.ts"

/** Reports are pairs of an instant and the time of its commit. Returns the number of skipped instants. */
const judge = (secondsWithMails: number, ...reports: ReadonlyArray<readonly [number, number]>): number => {
  const ledger = new Ledger(10_000)
  for (let second = 0; second < secondsWithMails; second++) ledger.noteMail(second, second * 1000)
  for (const [instant, at] of reports) {
    ledger.noteReportJob()
    ledger.noteReport(instant * 1000, at * 1000)
  }
  return ledger.skipped
}

it("finds a repeated commit, an early instant and a lost job of the schedule", () => {
  const ledger = new Ledger(10_000)
  ledger.noteMail(1, 0)
  ledger.noteReportJob()
  expect(() => ledger.noteMail(1, 0)).toThrow("twice")
  expect(() => ledger.noteReportJob()).toThrow("not committed")
  expect(() => judge(0, [10, 11], [10, 12])).toThrow("twice")
  expect(() => judge(0, [10, 9])).toThrow("not due")
})

it("excuses a missing instant only by an unfinished job or an outage", () => {
  expect(() => judge(40, [10, 11], [30, 31])).toThrow("left out")
  expect([judge(40, [10, 21], [30, 31]), judge(22, [10, 11], [30, 31])]).toEqual([1, 1])
})

import { expect, it } from "vitest"
import { auditLoad } from "./LoadAudit.ts"
import type { LoadRecord } from "./programs/Record.ts"

const counter = { key: "a", acknowledged: 3, unknown: 0, stored: 3 }

const sound: LoadRecord = {
  calls: 3,
  failed: [],
  slow: [],
  lateChanges: [],
  wrong: [],
  counters: [counter],
  written: [4, 7, 7, 9],
  watched: [4, 7, 9],
  leftLeases: 0,
  stallMs: 0
}

const audit = (changes: Partial<LoadRecord>) => auditLoad({ ...sound, ...changes }, (at) => `at ${at}`)

it("accepts a sound record, also without a watch", () => {
  expect(audit({})).toEqual([])
  expect(audit({ watched: null })).toEqual([])
})

it.each<[string, Partial<LoadRecord>]>([
  ["a write is lost", { counters: [{ ...counter, stored: 2 }] }],
  ["a write is doubled", { counters: [{ ...counter, stored: 4 }] }],
  ["a write is doubled", { counters: [{ ...counter, unknown: 1, stored: 5 }] }],
  ["could not be read", { counters: [{ ...counter, stored: null }] }],
  ["no write of a succeeded", { counters: [{ ...counter, acknowledged: 0, stored: 0 }] }],
  ["has a gap", { watched: [4, 9] }],
  ["has a gap", { watched: [4, 7] }],
  ["repeats or goes back", { watched: [4, 7, 7, 9] }],
  ["repeats or goes back", { watched: [4, 9, 7] }],
  ["no call reported a change", { watched: [4, 5, 7, 9] }],
  ["grants were doubled", { leftLeases: 1 }],
  ["at 5: two callers", { wrong: [{ at: 5, message: "two callers hold the lock" }] }],
  ["at 3: Timeout failed 1 calls", { failed: [{ name: "set", at: 1, ms: 2, error: "Timeout: late" }] }]
])("finds that %s", (text, changes) => {
  expect(audit(changes)).toEqual([expect.stringContaining(text)])
})

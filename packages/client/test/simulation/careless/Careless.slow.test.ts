/** The careless callers under one hardship at a time. `npm run sim -- --clients` mixes them in hundreds of seeds. */
import { assert, it } from "@effect/vitest"
import type { Calls } from "./Calls.ts"
import { type Focus, simulateCarelessCallers } from "./Simulation.ts"

const limitMs = 300_000

/** Runs some seeds, and returns how often a condition occurred in them. */
const count = (what: keyof Calls["counts"], focus: Focus, seeds = [1, 2]): number =>
  seeds.reduce((sum, seed) => sum + simulateCarelessCallers(seed, focus)[what], 0)

// fails-with: executed-txn-is-run-again
it("a txn runs once although a compaction takes its responses", () => {
  assert.isAbove(count("lostResponses", { hardships: ["compactions"] }), 0)
}, limitMs)

// fails-with: client-copies-a-followed-write
it("writes to one key keep their order although refusals arrive late", () => {
  assert.isAbove(count("refused", { hardships: ["late replies"], limits: { uncommittedBytes: 8192 } }, [1, 2, 3, 4]), 0)
}, limitMs)

// fails-with: revocation-overtakes-a-waiting-write
it("a release stays behind its holder's aborted write during an import", () => {
  assert.isAbove(count("holds", { hardships: ["an import in little memory"] }), 10)
}, limitMs)

// fails-with: client-moves-to-a-minority
it("a client stays with its cluster through a restart, beside a stray node", () => {
  assert.isAbove(count("served", { hardships: ["a restart of all nodes"] }), 100)
}, limitMs)

it("reads are linearizable when they are spread over the followers", () => {
  assert.isAbove(count("followerReads", { hardships: ["a flood of reads"] }), 100)
}, limitMs)

it("a write that a node has shed never shows, however late its refusal comes", () => {
  assert.isAbove(count("refusedLate", { hardships: ["a flood of writes"] }), 0)
}, limitMs)

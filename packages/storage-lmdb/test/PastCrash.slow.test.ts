import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { runChild } from "./child.ts"
import { openDirectory, temporaryDirectory } from "./directories.ts"
import { cutsEvery, scriptAfter } from "./pastSteps.ts"

/** The number of checkpoints in the directory, after a comparison of every revision that can be read. */
const found = (directory: string) =>
  Effect.scoped(Effect.gen(function*() {
    const { log, state } = yield* openDirectory({ directory, log: undefined })
    yield* log.recover
    const steps = (yield* state.recover)?.applied.index ?? 0
    const script = scriptAfter(steps)
    const { compactRevision, revision } = script
    const readable = Array.from({ length: revision - compactRevision + 1 }, (_, i) => compactRevision + i)
    if (steps > 0) yield* script.compare(state, readable)
    return steps
  }))

/** Where each process is killed: at which point of the commit, and if that commit cuts the history. */
const kills = [
  ["before", false],
  ["within", true],
  ["after", true],
  ["within", false],
  ["before", true],
  ["after", false]
] as const

describe("a node with a readable past that is killed while it writes a checkpoint", () => {
  it.live("has every revision as it was, whether the checkpoint cuts the history or not", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      let steps = 0
      for (const [point, cuts] of kills) {
        const nextCut = (Math.floor(steps / cutsEvery) + 2) * cutsEvery
        const last = cuts ? nextCut : nextCut + 3
        const { signal, stderr } = yield* runChild("past.ts", [directory, `${steps}`, `${last}`, point])
        assert.strictEqual(signal, "SIGKILL", stderr)
        steps = yield* found(directory)
        const possible = point === "before" ? [last - 1] : point === "after" ? [last] : [last - 1, last]
        assert.include(possible, steps, `killed ${point} checkpoint ${last}`)
      }
    }), 240_000)
})

/**
 * Writes one checkpoint of `pastSteps.ts` after another, prints which are durable, and kills itself at a given point of
 * one of them.
 */
import { LogStore, StateStore } from "@distkv/core"
import { Effect } from "effect"
import { writeSync } from "node:fs"
import { LmdbStorage } from "../../src/index.ts"
import type { DiskFunctions } from "../../src/io/Disk.ts"
import { Disk, realDisk } from "../../src/io/Disk.ts"
import { noOps, someIdentity } from "../directories.ts"
import { addStep, scriptAfter } from "../pastSteps.ts"

const [directory = "", steps = "0", last = "0", point = "after"] = process.argv.slice(2)

const kill = () => process.kill(process.pid, "SIGKILL")

let step = Number(steps)
const disk: DiskFunctions = {
  ...realDisk,
  commit: async (run) => {
    if (step !== Number(last)) return run()
    if (point === "before") kill()
    if (point === "within") setImmediate(kill)
    await run()
    kill()
  }
}

const writing = Effect.gen(function*() {
  const log = yield* LogStore
  const state = yield* StateStore
  if ((yield* log.recover).identity === null) {
    yield* log.saveIdentity(someIdentity)
    // A checkpoint is never ahead of the log.
    yield* log.write({ hardState: null, entries: noOps(1, 1, 1000) })
  }
  const script = scriptAfter(step)
  while (true) {
    addStep(script, ++step)
    yield* state.checkpoint(script.checkpoint())
    writeSync(1, `checkpoint ${step}\n`)
  }
})

await Effect.runPromise(
  writing.pipe(Effect.provide(LmdbStorage.layer({ directory })), Effect.provideService(Disk, disk))
)

/** Stores on a volume whose free space is its size less the files in the directory. */
import { emptyMembership, logStart } from "@distkv/core"
import { PastScript } from "@distkv/simulator/internal"
import { onTestFinished, vi } from "@effect/vitest"
import { Effect } from "effect"
import { readdirSync, statSync } from "node:fs"
import { join } from "node:path"
import { Disk, realDisk } from "../../src/io/Disk.ts"
import { HeldView } from "../../src/snapshots/StateViews.ts"
import { openDirectory, someIdentity, temporaryDirectory } from "../directories.ts"

export const MiB: number = 1024 * 1024
const reserveBytes = 64 * MiB

export const listTemporary = (directory: string): ReadonlyArray<string> =>
  readdirSync(directory).filter((name) => name.includes(".snapshot"))

export const waitUntil = (holds: () => boolean): Effect.Effect<unknown> =>
  Effect.promise(() => vi.waitUntil(holds, { timeout: 20_000, interval: 5 }))

/** Makes each copy of this test move to a file at the next commit or measurement. Returns a count of their views. */
export const makeViewsOld = (): () => number => {
  const isOld = vi.spyOn(HeldView.prototype, "isOld", "get").mockReturnValue(true)
  onTestFinished(() => isOld.mockRestore())
  return () => new Set((isOld.mock.contexts as Array<HeldView>).filter(({ isHeld }) => isHeld)).size
}

/** `roomMiB` is the size above the reserve. */
export const openVolume = Effect.fnUntraced(function*(roomMiB: number, place?: string) {
  const directory = place ?? (yield* temporaryDirectory)
  const volume = { roomMiB }
  const countBytes = (): number =>
    readdirSync(directory).reduce(
      (sum, name) => sum + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0),
      0
    )
  const disk = { ...realDisk, freeBytes: async () => reserveBytes + volume.roomMiB * MiB - countBytes() }
  const { log, state } = yield* Effect.provideService(openDirectory({ directory, reserveBytes }), Disk, disk)
  yield* log.saveIdentity(someIdentity)
  const script = new PastScript()
  /** Makes a checkpoint without history, and returns the mebibytes that are left. */
  const change = Effect.fnUntraced(function*(changes: ReadonlyArray<readonly [key: string, value: string | null]>) {
    script.write(Object.fromEntries(changes))
    const { meta, ...rest } = script.checkpoint()
    const applied = logStart
    yield* state.checkpoint({
      ...rest,
      meta: { ...meta, applied, compactRevision: meta.revision, membership: emptyMembership }
    })
    return (yield* log.spaceLeft)! / MiB
  })
  /** Sets or deletes values of a mebibyte, one in each checkpoint. */
  const write = Effect.fnUntraced(function*(count: number, letter: string | null) {
    for (let i = 0; i < count; i++) yield* change([[`k${i}`, letter?.repeat(MiB - 100) ?? null]])
    return (yield* log.spaceLeft)! / MiB
  })
  return { directory, volume, log, state, change, write, countBytes }
})

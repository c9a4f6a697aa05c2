import { LogStore, MemoryLogStore, MemoryStateStore, StateStore } from "@distkv/core"
import { Layer } from "effect"
import type { StorageUnderTest } from "../../src/index.ts"

/** A storage in memory that keeps the data of each directory, with some members replaced. */
export const makeMemoryStorage = (changes: Partial<StateStore["Service"]>): StorageUnderTest => {
  const layers = new Map<string, Layer.Layer<LogStore | StateStore>>()
  const make = (): Layer.Layer<LogStore | StateStore> =>
    Layer.merge(
      Layer.succeed(LogStore, MemoryLogStore.make(new MemoryLogStore.MemoryLog())),
      Layer.succeed(StateStore, { ...MemoryStateStore.make(new MemoryStateStore.MemoryState()), ...changes })
    )
  return { layer: (directory) => layers.get(directory) ?? layers.set(directory, make()).get(directory)! }
}

/** All contract tests of a storage Layer. */
import { type Key, type LogIndex, LogStore, type StartError, StateStore } from "@distkv/core"
import { Context, Effect, Layer, type Scope } from "effect"
import { laterStateLaws } from "../laws/LaterStateLaws.ts"
import { entries, identity, type LogStoreHarness, write } from "../laws/LogSamples.ts"
import { logStoreLaws } from "../laws/LogStoreLaws.ts"
import { statePastLaws } from "../laws/StatePastLaws.ts"
import { checkpoint, meta, type StateStoreHarness } from "../laws/StateSamples.ts"
import { stateStoreLaws } from "../laws/StateStoreLaws.ts"
import type { StoreHarness, StoreLaw } from "../laws/StoreLaw.ts"
import {
  type ContractTest,
  type MissingPart,
  type RegisterTest,
  registerTests,
  runCheck,
  temporaryDirectory
} from "./ContractTest.ts"
import { identityFieldsLaw, stateFieldsLaw } from "./OptionalFields.ts"
import { listClusterTests } from "./StorageCluster.ts"
import { findNeeds, findStorageParts } from "./StorageParts.ts"

/** The storage that `testStorage` tests. */
export interface StorageUnderTest {
  /** Opens the storage of one node. The directory is empty at first, and a later call must find the same data. */
  readonly layer: (directory: string) => Layer.Layer<LogStore | StateStore, unknown>
  /** Changes a byte of the log's record with this index, while the storage is closed. */
  readonly damageRecord?: ((directory: string, index: LogIndex) => Effect.Effect<void, unknown>) | undefined
  /** Changes a byte of the stored entry with this key, while the storage is closed. */
  readonly damageEntry?: ((directory: string, key: Key) => Effect.Effect<void, unknown>) | undefined
}

interface Stores {
  readonly log: LogStore["Service"]
  readonly state: StateStore["Service"]
}

/** The laws handle only `StorageFailed`. An error of any other type fails the test. */
const openStores = ({ layer }: StorageUnderTest, directory: string): Effect.Effect<Stores, StartError, Scope.Scope> =>
  Effect.map(
    Effect.suspend(() => Layer.build(Layer.fresh(layer(directory) as Layer.Layer<LogStore | StateStore, StartError>))),
    (context) => ({ log: Context.get(context, LogStore), state: Context.get(context, StateStore) })
  )

const makeLogHarness = (storage: StorageUnderTest, directory: string): LogStoreHarness => {
  const { damageRecord } = storage
  let opened: Stores
  return {
    open: Effect.map(openStores(storage, directory), (stores) => (opened = stores).log),
    cover: (applied) => opened.state.checkpoint(checkpoint(0, [], { meta: meta(0, { applied }) })),
    damage: damageRecord === undefined ? null : (index) => damageRecord(directory, index)
  }
}

/** A storage may refuse a state that is ahead of its log, so the log is made longer than any law needs. */
const fillLog = Effect.fnUntraced(function*({ log }: Stores): Effect.fn.Return<void, StartError> {
  if ((yield* log.recover).identity !== null) return
  yield* log.saveIdentity(identity)
  yield* write(log, entries(1, 1, 600))
})

const makeStateHarness = (storage: StorageUnderTest, directory: string): StateStoreHarness => {
  const { damageEntry } = storage
  return {
    open: Effect.map(Effect.tap(openStores(storage, directory), fillLog), ({ state }) => state),
    damage: damageEntry === undefined ? null : (key) => damageEntry(directory, key)
  }
}

/**
 * Registers all contract tests of a storage with Vitest or `node:test`: those of its log, its state and its history,
 * and those of the service on a cluster. Await it at the top of a test file.
 *
 * It opens the storage once to find its optional members. It skips the tests of missing ones, and logs and returns what
 * a node lacks without them.
 */
export const testStorage = async (
  test: RegisterTest,
  storage: StorageUnderTest
): Promise<ReadonlyArray<MissingPart>> => {
  const parts = await runCheck(Effect.gen(function*() {
    const { log, state } = yield* openStores(storage, yield* temporaryDirectory)
    return findStorageParts(state, { ...storage, spaceLeft: yield* log.spaceLeft })
  }))
  const toTests = <Store, Place>(
    group: string,
    makeHarness: (storage: StorageUnderTest, directory: string) => StoreHarness<Store, Place>,
    laws: ReadonlyArray<StoreLaw<Store, Place>>
  ): ReadonlyArray<ContractTest<never>> =>
    laws.map(({ check, name }) => ({
      name: `${group}: ${name}`,
      check: Effect.flatMap(temporaryDirectory, (directory) => check(makeHarness(storage, directory)))
    }))
  const tests = [
    ...toTests("log", makeLogHarness, [...logStoreLaws, identityFieldsLaw]),
    ...toTests("state", makeStateHarness, [...stateStoreLaws, ...laterStateLaws, stateFieldsLaw]),
    ...toTests("past", makeStateHarness, statePastLaws),
    ...listClusterTests(storage.layer)
  ]
  const needs = findNeeds(tests.map(({ name }) => name))
  return registerTests(test, "storage", parts, tests.map((one, i) => ({ ...one, needs: needs[i] })))
}

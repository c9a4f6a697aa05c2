/** Each large value is stored once, for as long as its key has it or the history contains it. */
import {
  type Entry,
  type Key,
  type LogIndex,
  ownFeatures,
  type Revision,
  type StateStore,
  type Term
} from "@distkv/core"
import { type Command, entryOf } from "@distkv/core/internal"
import { PastScript, StateMachine } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { open } from "lmdb"
import { join } from "node:path"
import { crc32 } from "node:zlib"
import { formatRow, formats } from "../src/lmdb/MetaRows.ts"
import { largeKey } from "../src/tables/LargeValues.ts"
import { changeRow, countRows, moveRow } from "./damage.ts"
import { aCheckpoint, hardState, openDirectory, someIdentity, temporaryDirectory } from "./directories.ts"
import { entryAt } from "./entryAt.ts"

const everything = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }

/** The rows of `large`, as `revision key`, read without the store. */
const largeRows = (directory: string) =>
  Effect.promise(async () => {
    const binary = { encoding: "binary", keyEncoding: "binary" } as const
    const root = open<Buffer, Buffer>({ path: join(directory, "state.mdb"), ...binary, overlappingSync: false })
    const rows = [...root.openDB<Buffer, Buffer>({ name: "large", ...binary }).getKeys()]
    await root.close()
    return rows.map((key) => `${key.readBigUInt64BE(0)} ${key.subarray(8).toString()}`)
  })

/** A pseudo-random number below `below`, determined by the other arguments. */
const drawn = (below: number, ...of: ReadonlyArray<number | string>): number => crc32(of.join(" ")) % below

/** The command of step `n`: writes of small and large values, deletes, and sometimes a cut of the history. */
const commandOf = (n: number, revision: number): Command => {
  const key = `key${drawn(6, n, "key")}` as Key
  const kind = drawn(10, n, "kind")
  if (kind === 0) return { _tag: "CutHistory", revision: drawn(revision + 1, n, "cut") as Revision }
  if (kind < 3) return { _tag: "Delete", key, ifRevision: null }
  const value = new Uint8Array(kind < 5 ? 10 : 1025 + drawn(9000, n, "size")).fill(n)
  return { _tag: "Put", key, value, ifRevision: null, previous: false, leaseId: null }
}

/** The first entry of the log: with the readable past, or as a cluster of the first release has it. */
const founding = (features: number): Command => ({
  _tag: "Configure",
  membership: { members: [], tombstones: [], outgoing: null, features }
})

/** The large values that a read can return, as `largeRows` names them. */
const readable = (state: StateStore["Service"]): ReadonlyArray<string> => {
  const rows = new Set<string>()
  const note = (entry: Entry | null) => {
    if (entry !== null && entry.value.length > 1024) rows.add(`${entry.modRevision} ${entry.key}`)
  }
  for (const entry of state.scanUnsafe(everything)) note(entry)
  const past = state.past!
  for (let event = state.eventAtUnsafe(0 as Revision); event !== undefined;) {
    const { entry, key, revision } = event
    const before = revision - 1
    note(entry)
    if (before >= past.since()) note(entryAt(past, key, before))
    event = state.eventAtUnsafe((revision + 1) as Revision)
  }
  return [...rows]
}

/** The step from which on the past can be read. */
const variants = [["with a readable past", 0], ["without one", Infinity], ["with one that begins later", 150]] as const

describe.each(variants)("a large value, %s,", (_, pastFrom) => {
  it.live(
    "is stored once as long as a read can return it, whatever happens between two checkpoints",
    () =>
      Effect.gen(function*() {
        const directory = yield* temporaryDirectory
        for (let n = 0, round = 0; round < 25; round++) {
          const shown = yield* Effect.scoped(Effect.gen(function*() {
            const { log, state } = yield* openDirectory({ directory })
            if ((yield* log.recover).identity === null) yield* log.saveIdentity(someIdentity)
            const machine = new StateMachine(state, yield* state.recover)
            // Some checkpoints follow another one in the same run, some follow a restart.
            for (let checkpoints = drawn(3, round, "checkpoints"); checkpoints >= 0; checkpoints--) {
              for (let steps = drawn(12, n, "steps"); steps >= 0; steps--) {
                const place = { term: 1 as Term, index: (n + 1) as LogIndex }
                const noSession = { session: 0 as LogIndex, sequence: 0 as LogIndex, unacknowledged: 0 as LogIndex }
                const command = n === 0 || n === pastFrom
                  ? founding(n < pastFrom ? 1 : ownFeatures)
                  : commandOf(n, machine.revision)
                const entry = entryOf({ ...place, ...noSession, command })
                n++
                yield* log.write({ hardState: hardState(1, null), entries: [entry] })
                machine.apply(entry)
              }
              yield* state.checkpoint(machine.freeze())
              machine.thaw()
            }
            return readable(state)
          }))
          assert.sameMembers(yield* largeRows(directory), [...shown], `round ${round}`)
        }
      }),
    60_000
  )
})

describe("a large value", () => {
  it.live("counts as history until the event that replaced it is cut, also after an install", () =>
    Effect.gen(function*() {
      const opened = Effect.gen(function*() {
        const { log, state } = yield* openDirectory({ directory: yield* temporaryDirectory })
        yield* log.saveIdentity(someIdentity)
        return state
      })
      const [source, target] = [yield* opened, yield* opened]
      const script = new PastScript()
      const values = [new Uint8Array(50_000), "small", new Uint8Array(40_000), null]
      for (const value of values) script.write({ key: value })
      yield* source.checkpoint(script.checkpoint())
      const snapshot = yield* source.snapshot(null)
      const incoming = yield* target.receive
      yield* incoming.append(yield* snapshot!.read(0, snapshot!.id.bytes))
      yield* incoming.prepare
      yield* incoming.install
      for (const { past } of [source, target]) {
        const bytes = [0, 1, 2, 3, 4].map((revision) => past!.bytesAfterUnsafe(revision as Revision))
        const ofEvents = values.map((_, i) => Math.floor((bytes[i]! - bytes[i + 1]!) / 10_000))
        assert.deepStrictEqual(ofEvents, [5, 5, 4, 4])
      }
    }))

  it.live("raises the format even if only the history contains it", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      yield* Effect.scoped(Effect.gen(function*() {
        const { log, state } = yield* openDirectory({ directory })
        yield* log.saveIdentity(someIdentity)
        const { meta, rows } = aCheckpoint(0, 0, 1)
        const [[key, small] = assert.fail()] = rows
        const revision = 1 as Revision
        const entry = { ...small!, value: new Uint8Array(2000), modRevision: revision }
        const event = { revision, position: 0, key, entry, previous: null, historyBytes: 2004 }
        yield* state.checkpoint({ meta: { ...meta, revision }, rows: [], history: [event], sessions: [] })
      }))
      yield* changeRow(join(directory, "state.mdb"), "meta", formatRow.key, (row) => {
        assert.strictEqual(formatRow.decodeUnsafe(row), formats.largeValues)
        return row
      })
    }))

  it.live("that an earlier version stored under its key alone is read, and removed with the next change", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const path = join(directory, "state.mdb")
      const key = "key0" as Key
      const value = new Uint8Array(5000).fill(7)
      const checkpointed = (change: Uint8Array | null) =>
        Effect.scoped(Effect.gen(function*() {
          const { log, state } = yield* openDirectory({ directory })
          if ((yield* log.recover).identity === null) yield* log.saveIdentity(someIdentity)
          if (change !== null) {
            const { meta, rows } = aCheckpoint(0, 0, 1)
            const changed = [...rows].map(([, entry]) => [key, { ...entry!, value: change }] as const)
            yield* state.checkpoint({ meta, rows: changed, history: [], sessions: [] })
          }
          return state.getUnsafe(key)?.value
        }))
      yield* checkpointed(value)
      yield* changeRow(path, "kv", Buffer.from(key), (row) => {
        row[1] = 2
        row.writeUInt32LE(crc32(row.subarray(0, -4), crc32(key)), row.length - 4)
        return row
      })
      yield* moveRow(path, ["large", largeKey(0, Buffer.from(key))], ["values", Buffer.from(key)])
      assert.deepStrictEqual(yield* checkpointed(null), value)
      assert.deepStrictEqual(yield* checkpointed(value.subarray(1)), value.subarray(1))
      assert.strictEqual(yield* countRows(path, "values"), 0)
    }))
})

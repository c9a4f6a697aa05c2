import { AlreadyOpened, InvalidRequest, StorageFailed, Term } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { cp, mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises"
import { join } from "node:path"
import { formatRow, formats, stateMetaRow } from "../src/lmdb/MetaRows.ts"
import { holdOpen } from "./child.ts"
import { changeRow } from "./damage.ts"
import { aCheckpoint, noOps, openDirectory, otherIdentity, someIdentity, temporaryDirectory } from "./directories.ts"
import { expectRefusal, refusal, usedDirectory } from "./refusals.ts"

describe("a data directory", () => {
  it.live("is accessible to its owner only, with everything in it", () =>
    Effect.gen(function*() {
      const directory = join(yield* temporaryDirectory, "deep", "raft")
      yield* Effect.scoped(
        Effect.gen(function*() {
          const { log } = yield* openDirectory({ directory })
          yield* log.saveIdentity(someIdentity)
          const names = yield* Effect.promise(() => readdir(directory))
          assert.includeMembers(names, ["identity.json", "lock", "log.mdb", "mark", "state.mdb"])
          for (const name of ["", ...names]) {
            const { mode } = yield* Effect.promise(() => stat(join(directory, name)))
            assert.strictEqual(mode & 0o077, 0, `${name} is open to others: ${mode.toString(8)}`)
          }
        })
      )
    }))

  it.live("is opened by one node at a time within a process", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* Effect.scoped(
        Effect.gen(function*() {
          const { log } = yield* openDirectory({ directory })
          for (let attempt = 0; attempt < 3; attempt++) assert.instanceOf(yield* refusal({ directory }), AlreadyOpened)
          yield* log.write({ hardState: null, entries: noOps(2, 21, 21) })
        })
      )
      yield* Effect.scoped(openDirectory({ directory }))
    }))

  it.live("is refused immediately if it cannot be created", () =>
    Effect.gen(function*() {
      // A recursive `mkdir` never returns from here.
      for (const directory of ["/proc/distkv", "/proc/distkv/deep", "/dev/null/raft"]) {
        assert.instanceOf(yield* refusal({ directory }), StorageFailed, directory)
      }
      const absent = join(yield* temporaryDirectory, "absent")
      assert.instanceOf(yield* refusal({ directory: absent, existing: true }), StorageFailed)
      assert.instanceOf(yield* Effect.flip(Effect.tryPromise(() => stat(absent))), Error)
    }))

  // scenario: K10
  // fails-with: locks-nothing
  it.live("is opened by one process at a time, and unlocked when that process is killed", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      const kill = yield* holdOpen(directory)
      const error = yield* refusal({ directory })
      assert.instanceOf(error, AlreadyOpened)
      assert.include(error.message, directory)
      yield* kill
      yield* Effect.scoped(openDirectory({ directory }))
    }))

  // scenario: K09, D07
  // fails-with: starts-without-term-and-vote
  it.live("is refused if it has an identity but no term and vote", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* Effect.promise(() => rm(join(directory, "log.mdb")))
      yield* expectRefusal({ directory }, /no term and vote/)
    }))

  // scenario: K09
  // fails-with: takes-a-used-directory-for-empty
  it.live("is refused if it has a log but no identity", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* Effect.promise(() => rm(join(directory, "identity.json")))
      yield* expectRefusal({ directory }, /identity\.json is missing/)
    }))

  it.live("is refused if only the mark shows that the node has taken part in a cluster", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      for (const name of ["identity.json", "log.mdb", "state.mdb"]) {
        yield* Effect.promise(() => rm(join(directory, name)))
      }
      yield* expectRefusal({ directory }, /already taken part in a cluster/)
    }))

  for (const file of ["log.mdb", "state.mdb", "identity.json", "mark"]) {
    // scenario: K09
    // fails-with: takes-any-owner
    it.live(`is refused if its ${file} belongs to another node`, () =>
      Effect.gen(function*() {
        const directory = yield* usedDirectory()
        const foreign = yield* usedDirectory(otherIdentity)
        yield* Effect.promise(() => cp(join(foreign, file), join(directory, file)))
        yield* expectRefusal({ directory }, /belongs to/)
      }))
  }

  it.live("is refused if its state is ahead of its log, or from a different log", () =>
    Effect.gen(function*() {
      const ahead = yield* usedDirectory()
      yield* setApplied(ahead, 2, 21)
      yield* expectRefusal({ directory: ahead }, /different times/)
      const elsewhere = yield* usedDirectory()
      yield* setApplied(elsewhere, 1, 10)
      yield* expectRefusal({ directory: elsewhere }, /different times/)
    }))

  it.live("rebuilds a lost state from the log", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* Effect.promise(() => rm(join(directory, "state.mdb")))
      const { state } = yield* openDirectory({ directory })
      assert.isNull(yield* state.recover)
      yield* state.checkpoint(aCheckpoint(2, 20, 1))
      assert.strictEqual((yield* state.recover)?.revision, 20)
    }))

  // scenario: D07
  // fails-with: identity-without-checksum
  it.live("is refused if its identity file is damaged", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      const path = join(directory, "identity.json")
      const text = yield* Effect.promise(() => readFile(path, "utf8"))
      for (const damaged of [text.replace("null", "4711"), text.slice(0, 40), "", text.replace('"n1"', '"n3"')]) {
        yield* Effect.promise(() => writeFile(path, damaged))
        yield* expectRefusal({ directory }, /identity file .* is damaged/)
      }
    }))

  it.live("cannot be given to another node", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      const { log } = yield* openDirectory({ directory })
      const error = yield* Effect.flip(log.saveIdentity(otherIdentity))
      assert.match(error.message, /cannot become/)
      assert.deepStrictEqual((yield* log.recover).identity, someIdentity)
    }))

  it.live("is refused if it is no directory, or if its settings are invalid", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      yield* Effect.promise(() => writeFile(join(directory, "file"), ""))
      assert.instanceOf(yield* refusal({ directory: join(directory, "file") }), StorageFailed)
      assert.instanceOf(yield* refusal({ directory: "" }), InvalidRequest)
      assert.instanceOf(yield* refusal({ directory, reserveBytes: -1 }), InvalidRequest)
      assert.instanceOf(yield* refusal({ directory, commitTimeout: "0 millis" }), InvalidRequest)
      yield* Effect.promise(() => mkdir(join(directory, "log.mdb")))
      yield* expectRefusal({ directory }, /log\.mdb/)
    }))

  for (const log of ["lmdb", "segments"] as const) {
    it.live(`survives interrupted first starts, with its log in ${log}`, () =>
      Effect.gen(function*() {
        const directory = yield* temporaryDirectory
        const open = openDirectory({ directory, log, segmentBytes: 65_536 })
        for (const identity of [otherIdentity, someIdentity, otherIdentity]) {
          yield* Effect.scoped(Effect.gen(function*() {
            const stores = yield* open
            assert.isNull((yield* stores.log.recover).identity)
            yield* stores.log.saveIdentity(identity)
          }))
          // The identity file is written last, so a crash may leave everything else without it.
          yield* Effect.promise(() => rm(join(directory, "identity.json")))
        }
        yield* Effect.scoped(Effect.flatMap(open, (stores) => stores.log.saveIdentity(someIdentity)))
        const stores = yield* open
        assert.deepStrictEqual((yield* stores.log.recover).identity, someIdentity)
      }))
  }
})

/** Moves the state to another entry, as a file from another time would have it. */
const setApplied = (directory: string, term: number, index: number) =>
  changeRow(join(directory, "state.mdb"), "meta", stateMetaRow.key, (value) => {
    const meta = stateMetaRow.decodeUnsafe(value)
    return stateMetaRow.encode({
      ...meta,
      applied: { term: Term.make(term), index: aCheckpoint(1, index, 0).meta.applied.index }
    })
  })

describe("a newer format", () => {
  const newer = Math.max(...Object.values(formats)) + 1

  for (const file of ["log.mdb", "state.mdb"]) {
    // scenario: K11
    // fails-with: reads-newer-formats
    it.live(`of ${file} is refused with a hint to upgrade`, () =>
      Effect.gen(function*() {
        const directory = yield* usedDirectory()
        yield* changeRow(join(directory, file), "meta", formatRow.key, () => formatRow.encode(newer))
        yield* expectRefusal({ directory }, new RegExp(`has format ${newer}, .* use the newer version`))
      }))
  }

  it.live("of the identity file is refused, whatever else differs in it", () =>
    Effect.gen(function*() {
      const directory = yield* usedDirectory()
      yield* Effect.promise(() => writeFile(join(directory, "identity.json"), '{"format": 3, "name": [1]}'))
      yield* expectRefusal({ directory }, /has format 3, .* use the newer version/)
    }))
})

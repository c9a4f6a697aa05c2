/**
 * The laws of the reads of the past, for every store that has `past`. A minimal store has none, and a
 * cluster runs with it all the same.
 */
import type { Key, Scan } from "@distkv/core"
import { linkReach } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import { pastOf, PastScript, readCopy } from "./PastScript.ts"
import { statePastSnapshotLaws } from "./StatePastSnapshotLaws.ts"
import { everything, law, opened, rev } from "./StateSamples.ts"
import type { StateStoreHarness, StateStoreLaw } from "./StateSamples.ts"
import { draws, expectEqual, LawBroken, reading } from "./StoreLaw.ts"

const range = (from: number, to: number): ReadonlyArray<number> =>
  Array.from({ length: to - from + 1 }, (_, i) => from + i)

/** Writes a checkpoint, then compares all keys at all revisions that can be read, before and after reopening. */
const saved = (harness: StateStoreHarness, script: PastScript) =>
  Effect.gen(function*() {
    const revisions = range(script.compactRevision, script.revision)
    yield* opened(harness, (store) =>
      Effect.andThen(store.checkpoint(script.checkpoint()), script.compare(store, revisions)))
    yield* opened(harness, (store) =>
      script.compare(store, revisions))
  })

const large = (salt: number): Uint8Array => new Uint8Array(3000).fill(salt)

/** Number of revisions in each checkpoint. */
const groups = [[1, "one"], [2, "two"], [3, "three"], [100, "all"]] as const

const keyLaws: ReadonlyArray<StateStoreLaw> = [
  ...groups.map(([size, name]) =>
    law(
      `a key that comes and goes is there as it was, with ${name} of its changes in a checkpoint`,
      (harness) =>
        Effect.gen(function*() {
          const script = new PastScript()
          const steps = ["first", "second", null, "third", null, "fourth", "fifth", null]
          for (const [i, value] of steps.entries()) {
            script.write({ key: value, beside: `${i}` })
            if (i % size === size - 1) yield* saved(harness, script)
          }
          yield* saved(harness, script)
          for (const cut of range(1, steps.length)) {
            script.compactRevision = cut
            yield* saved(harness, script)
          }
        })
    )
  ),

  ...([[1, 25, ""], [6, 120, ", also if it is read seldom"]] as const).map(([every, rounds, seldom]) =>
    law(
      `random changes, checkpoints and cuts leave every readable revision as it was${seldom}`,
      (harness) =>
        Effect.gen(function*() {
          const draw = draws(7)
          const script = new PastScript()
          for (let round = 1; round <= rounds; round++) {
            const writes = draw(12)
            for (let i = 0; i < writes; i++) {
              const value = () => draw(3) === 0 ? null : draw(4) === 0 ? large(draw(250)) : `value ${draw(1000)}`
              const keys = range(0, draw(2)).map(() => `key${draw(5)}`)
              const changes = Object.fromEntries(keys.map((key) => [key, value()]))
              // A key that is absent cannot be deleted.
              const real = Object.entries(changes).filter(([key, to]) =>
                to !== null || script.entryAt(key as Key, script.revision) !== null
              )
              if (real.length > 0) script.write(Object.fromEntries(real))
            }
            if (draw(3) === 0) script.compactRevision += draw(script.revision - script.compactRevision + 1)
            if (round % every === 0) yield* saved(harness, script)
            else yield* opened(harness, (store) => store.checkpoint(script.checkpoint()))
          }
        })
    )
  ),

  law(
    "it does not matter whether events tell the length of the value that they replaced",
    (harness) =>
      Effect.gen(function*() {
        const script = new PastScript({ tellsLengths: false })
        script.write({ small: "a", large: large(1), gone: large(2) })
        yield* saved(harness, script)
        script.write({ small: "b", large: large(3), gone: null })
        script.write({ small: "c", large: "now small" })
        yield* saved(harness, script)
        script.compactRevision = 2
        yield* saved(harness, script)
      })
  )
]

/** The revisions at which the values of the next laws are replaced, on both sides of the limit for links. */
const near = 2 + linkReach
const far = near + 1

/** Values at revision 2 that are replaced as far away as a link reaches, and one revision further. */
const distant = (harness: StateStoreHarness) =>
  Effect.gen(function*() {
    const script = new PastScript()
    const keys = ["near", "near large", "far", "far large"] as ReadonlyArray<string> as ReadonlyArray<Key>
    script.write({ other: "" })
    script.write({ "near": "1", "near large": large(1), "far": "1", "far large": large(1) })
    yield* opened(harness, (store) => store.checkpoint(script.checkpoint()))
    script.fillUntil(near - 1)
    script.write({ "near": "2", "near large": large(2) })
    script.write({ "far": null, "far large": large(2) })
    script.write({ "near large": null, "far large": "3" })
    const check = (revisions: ReadonlyArray<number>) =>
      opened(harness, (store) =>
        Effect.andThen(store.checkpoint(script.checkpoint()), script.compare(store, revisions, keys)))
    return { script, keys, check }
  })

const reachLaws: ReadonlyArray<StateStoreLaw> = [
  law("values are there however long ago they were set", (harness) =>
    Effect.gen(function*() {
      const { check } = yield* distant(harness)
      yield* check([1, 2, 3, near - 1, near, far, far + 1])
    })),

  law("a cut between a value and its replacement leaves the value", (harness) =>
    Effect.gen(function*() {
      const { check, keys, script } = yield* distant(harness)
      yield* check([2])
      for (const cut of [2, 20_000, near - 1, near, far]) {
        script.compactRevision = cut
        yield* check([cut, near, far, far + 1].filter((at) => at >= cut))
      }
      yield* opened(harness, (store) => script.compare(store, [far, far + 1], keys))
      script.compactRevision = far + 1
      yield* check([far + 1])
    })),

  law("a value outlives the event that set it", (harness) =>
    Effect.gen(function*() {
      const script = new PastScript()
      const keys = ["small", "large"] as ReadonlyArray<string> as ReadonlyArray<Key>
      script.write({ small: "1", large: large(1) })
      yield* opened(harness, (store) => store.checkpoint(script.checkpoint()))
      // Far enough for the cut to remove all events near the first one.
      script.fillUntil(far + 5000)
      yield* opened(harness, (store) => store.checkpoint(script.checkpoint()))
      script.write({ small: "2", large: null })
      yield* opened(harness, (store) => store.checkpoint(script.checkpoint()))
      script.compactRevision = script.revision - 1
      const { compactRevision, revision } = script
      yield* opened(harness, (store) =>
        Effect.andThen(
          store.checkpoint(script.checkpoint()),
          script.compare(store, [compactRevision, revision], keys)
        ))
    })),

  law("a cut in the checkpoint of its events leaves the value", (harness) =>
    Effect.gen(function*() {
      const { check, script } = yield* distant(harness)
      script.compactRevision = near - 1
      yield* check([near - 1, near, far, far + 1])
    }))
]

const rangeLaws: ReadonlyArray<StateStoreLaw> = [
  law("ten thousand keys that one revision deleted are there before it", (harness) =>
    Effect.gen(function*() {
      const script = new PastScript()
      const names = range(10_000, 19_999).map((n) => `key${n}`)
      script.write(Object.fromEntries(names.map((name) => [name, `value of ${name}`])))
      script.write(Object.fromEntries(names.map((name) => [name, null])))
      const some = ["key10000", "key15000", "key19999"] as ReadonlyArray<string> as ReadonlyArray<Key>
      yield* opened(harness, (store) =>
        Effect.gen(function*() {
          yield* store.checkpoint(script.checkpoint())
          yield* script.compare(store, [0, 1, 2], some)
          script.compactRevision = 2
          yield* store.checkpoint(script.checkpoint())
          yield* script.compare(store, [2], some)
        }))
    })),

  law("the deleted keys of a range are in order", (harness) =>
    opened(harness, (store) =>
      Effect.gen(function*() {
        const past = yield* pastOf(store)
        const script = new PastScript()
        const names = ["a", "b", "b/1", "b/2", "b\uffff", "b\u{10000}", "c", "ü"]
        script.write(Object.fromEntries(names.map((name) => [name, "v"])))
        yield* store.checkpoint(script.checkpoint())
        script.write(Object.fromEntries(names.filter((name) => name !== "b/1").map((name) => [name, null])))
        yield* store.checkpoint(script.checkpoint())
        const found = (scan: Partial<Scan>) =>
          reading(() => Array.from(past.deletedUnsafe({ ...everything, ...scan }), ({ key }) => key))
        const all = ["a", "b", "b/2", "b\uffff", "b\u{10000}", "c", "ü"]
        yield* expectEqual("all", yield* found({}), all)
        yield* expectEqual("in reverse", yield* found({ reverse: true }), [...all].reverse())
        yield* expectEqual("a prefix", yield* found({ prefix: "b" }), all.slice(1, 5))
        yield* expectEqual("bounds", yield* found({ from: "b/", to: "c" }), all.slice(2, 5))
        yield* expectEqual("bounds in reverse", yield* found({ from: "b", to: "b\uffff", reverse: true }), ["b/2", "b"])
        script.write({ b: "again" })
        yield* store.checkpoint(script.checkpoint())
        yield* expectEqual("after one was created again", yield* found({ to: "b/2" }), ["a"])
      })))
]

const otherLaws: ReadonlyArray<StateStoreLaw> = [
  law("the past begins where the checkpoint that brings it into force was cut", (harness) =>
    Effect.gen(function*() {
      const script = new PastScript({ isKept: false })
      script.write({ a: "1", b: large(1), c: "1", e: "1" })
      script.write({ a: "2", c: null })
      yield* opened(harness, (store) => store.checkpoint(script.checkpoint()))
      script.write({ a: "3", b: large(2), c: "2" })
      script.isKept = true
      script.compactRevision = script.revision
      script.write({ a: "4", b: null, d: "1", e: "2" })
      yield* saved(harness, script)
      yield* opened(harness, (store) =>
        Effect.gen(function*() {
          const past = yield* pastOf(store)
          yield* expectEqual("the first revision that can be read", yield* reading(() => past.since()), 3)
        }))
      script.write({ a: null, b: "3", d: large(4) })
      yield* saved(harness, script)
      script.compactRevision = 4
      yield* saved(harness, script)
    })),

  law("bytes are counted for the events above a revision", (harness) =>
    Effect.gen(function*() {
      const script = new PastScript()
      for (let i = 0; i < 300; i++) script.write({ [`key${i % 7}`]: new Uint8Array(500) })
      yield* opened(harness, (store) => store.checkpoint(script.checkpoint()))
      const check = opened(harness, (store) =>
        Effect.gen(function*() {
          const past = yield* pastOf(store)
          const bytes = yield* reading(() => range(0, 300).map((revision) => past.bytesAfterUnsafe(rev(revision))))
          yield* expectEqual("after the last", bytes[300], 0)
          for (const at of range(script.compactRevision, 299)) {
            // At least the key and its value, and at most a replaced value and as much again for each event.
            const each = (bytes[at]! - bytes[300]!) / (300 - at)
            if (each >= 500 && each < 2000 && bytes[at]! >= bytes[at + 1]!) continue
            return yield* new LawBroken({
              message: `${bytes[at]} bytes after ${at}, and ${bytes[at + 1]} after the next`
            })
          }
        }))
      yield* check
      script.compactRevision = 120
      yield* opened(harness, (store) => store.checkpoint(script.checkpoint()))
      yield* check
    })),

  law(
    "every event of a revision counts for the size of the history, even without a value",
    (harness) =>
      Effect.gen(function*() {
        const script = new PastScript()
        for (const revision of range(1, 6)) {
          script.write(Object.fromEntries(range(1, 100).map((n) => [`${n}`, ""])))
          if (revision % 3 === 0) yield* opened(harness, (store) => store.checkpoint(script.checkpoint()))
        }
        yield* opened(harness, (store) =>
          Effect.gen(function*() {
            const past = yield* pastOf(store)
            for (const at of range(0, 5)) {
              const each = (yield* reading(() => past.bytesAfterUnsafe(rev(at)))) / (100 * (6 - at))
              if (each < 50 || each > 120) {
                return yield* new LawBroken({ message: `${each} bytes an event after ${at}` })
              }
            }
          }))
      })
  ),

  law(
    "a copy of a range is not affected by later checkpoints",
    (harness) =>
      opened(harness, (store) =>
        Effect.scoped(Effect.gen(function*() {
          const past = yield* pastOf(store)
          yield* expectEqual("before any checkpoint", yield* past.copy(everything), null)
          const script = new PastScript()
          const names = range(1000, 3999).map((n) => `k${n}`)
          script.write(Object.fromEntries(names.map((name, i) => [name, i % 100 === 0 ? large(i % 250) : `${i}`])))
          yield* store.checkpoint(script.checkpoint())
          const scans: ReadonlyArray<Partial<Scan>> = [
            {},
            { reverse: true },
            { prefix: "k2" },
            { from: "k1500", to: "k2500", reverse: true },
            { prefix: "k3", keysOnly: true },
            { prefix: "none" }
          ]
          const expected = yield* reading(() => scans.map((scan) => [...store.scanUnsafe({ ...everything, ...scan })]))
          const copies = yield* Effect.forEach(scans, (scan) => past.copy({ ...everything, ...scan }))
          script.write(Object.fromEntries(names.map((name, i) => [name, i % 2 === 0 ? null : "changed"])))
          script.compactRevision = script.revision
          yield* store.checkpoint(script.checkpoint())
          for (const [i, copy] of copies.entries()) {
            yield* expectEqual("the revision", copy?.revision, 1)
            yield* expectEqual(`copy ${i}`, yield* readCopy(copy), expected[i])
          }
        })))
  )
]

/** A store that lacks the member in question satisfies these. */
const optionalLaws: ReadonlyArray<StateStoreLaw> = [
  law(
    "a count passes as many keys of a range as it may, and names the next one",
    (harness) =>
      opened(harness, (store) =>
        Effect.gen(function*() {
          const { countUnsafe } = yield* pastOf(store)
          if (countUnsafe === undefined) return
          const script = new PastScript()
          script.write(Object.fromEntries([...range(1000, 1699).map((n) => [`k${n}`, ""]), ["\0", ""], ["😀", ""]]))
          yield* store.checkpoint(script.checkpoint())
          const bounds = [{}, { from: "k1100\0" }, { to: "k1256" }, { prefix: "k11" }, { from: "l", to: "k" }]
          for (
            const scan of [...bounds, { from: "\uffff" }, { prefix: "j" }].map((one) => ({ ...everything, ...one }))
          ) {
            const keys = yield* reading(() => Array.from(store.scanUnsafe(scan), ({ key }) => key))
            for (const most of [1, 100, 128, 256, 257, 701, 702, 5000]) {
              const expected = [Math.min(most, keys.length), [], keys[most] ?? null]
              for (const createdBy of [null, rev(1)]) {
                const { count, doubtful, next } = yield* reading(() => countUnsafe(scan, most, createdBy))
                yield* expectEqual(`${most} of ${JSON.stringify(scan)}`, [count, doubtful, next], expected)
              }
            }
          }
        }))
  ),

  law(
    "a copy of the past outlasts a cut of the history, and can be read again",
    (harness) =>
      opened(harness, (store) =>
        Effect.scoped(Effect.gen(function*() {
          const { copyAt } = yield* pastOf(store)
          if (copyAt === undefined) return
          const script = new PastScript()
          const names = range(1000, 1999).map((n) => `k${n}`)
          script.write(Object.fromEntries(names.map((name, i) => [name, i % 10 === 0 ? large(i % 250) : `${i}`])))
          script.write(Object.fromEntries(names.slice(100).map((name, i) => [name, i % 3 === 0 ? null : "changed"])))
          yield* store.checkpoint(script.checkpoint())
          yield* expectEqual("a revision to come", yield* copyAt(everything, rev(3)), null)
          const forward = yield* copyAt(everything, rev(1))
          const backward = yield* copyAt({ ...everything, prefix: "k11", reverse: true }, rev(1))
          script.compactRevision = 2
          yield* store.checkpoint(script.checkpoint())
          yield* expectEqual("a revision that was cut", yield* copyAt(everything, rev(1)), null)
          const entries = names.map((name) => script.entryAt(name as Key, 1))
          yield* expectEqual("forward", yield* readCopy(forward), entries)
          yield* expectEqual("backward", yield* readCopy(backward), entries.slice(100, 200).toReversed())
          if (forward?.reread === undefined) return
          yield* expectEqual("again", yield* readCopy({ ...forward, next: forward.reread() }), entries)
        })))
  )
]

/** Run them on every store that can read the past. Each needs a new store. */
export const statePastLaws: ReadonlyArray<StateStoreLaw> = [
  ...keyLaws,
  ...reachLaws,
  ...rangeLaws,
  ...otherLaws,
  ...statePastSnapshotLaws,
  ...optionalLaws
]

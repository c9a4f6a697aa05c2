/** The laws of the `ObjectStore` port. Run them on every implementation, without faults. */
import type { Bucket, BucketFailed } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import { draws, expectEqual, type LawBroken } from "../laws/StoreLaw.ts"

/** One law. `check` needs two clients of one empty bucket, and fails if the law is violated. */
export interface ObjectStoreLaw {
  readonly name: string
  readonly check: (one: Bucket, other: Bucket) => Effect.Effect<void, LawBroken | BucketFailed>
}

const law = (
  name: string,
  check: (one: Bucket, other: Bucket) => Effect.fn.Return<void, LawBroken | BucketFailed>
): ObjectStoreLaw => ({ name, check: Effect.fnUntraced(check) })

const bytesOf = (seed: number, length: number): Uint8Array => {
  const draw = draws(seed)
  const bytes = new Uint8Array(length)
  for (let i = 0; i < length; i++) bytes[i] = draw(256)
  return bytes
}

const createAll = (bucket: Bucket, keys: ReadonlyArray<string>): Effect.Effect<void, BucketFailed> =>
  Effect.forEach(keys, (key) => bucket.create(key, bytesOf(1, 3)), { concurrency: 4, discard: true })

/** Reads all pages, and runs `between` after each. */
const listAll = Effect.fnUntraced(function*(
  bucket: Bucket,
  prefix: string,
  after?: string,
  between: (keys: ReadonlyArray<string>) => Effect.Effect<void, BucketFailed> = () => Effect.void
): Effect.fn.Return<Array<string>, LawBroken | BucketFailed> {
  const all: Array<string> = []
  while (true) {
    const last = all.at(-1) ?? after
    const { keys, more } = yield* bucket.list(prefix, last)
    yield* expectEqual(`keys that do not follow ${last}`, keys.filter((key) => key <= (last ?? "")), [])
    all.push(...keys)
    if (!more) return all
    yield* expectEqual("a page that promises more is empty", keys.length === 0, false)
    yield* between(keys)
  }
})

const numbered = (count: number): Array<string> =>
  Array.from({ length: count }, (_, i) => `log/${Math.floor(i / 10)}/${i % 10}`)

/** In the order of their bytes, in which `-` comes before `/`, and `/` before digits. */
const tree = ["a-b", "a-c/d", "a/0", "a/b-c", "a/b/c", "a/b/d/e", "a/b0", "a0", "ab/c", "b"]

export const objectStoreLaws: ReadonlyArray<ObjectStoreLaw> = [
  law("a new object has a small age, and a missing one has none", function*(one, other) {
    yield* createAll(one, ["a"])
    const age = yield* other.age("a")
    yield* expectEqual(`the age ${age} is below ten minutes`, age !== null && age >= 0 && age < 600_000, true)
    yield* expectEqual("the age of a missing object", yield* other.age("b"), null)
  }),
  law("a new bucket has no objects", function*(one) {
    yield* expectEqual("list", yield* one.list(""), { keys: [], more: false })
    yield* expectEqual("list of a folder", yield* one.list("log/", "log/5"), { keys: [], more: false })
    yield* expectEqual("read", yield* one.read("log/1"), null)
  }),

  law("another client reads exactly the bytes that were created, from none to 8 MiB", function*(one, other) {
    for (const length of [0, 1, 70_001, 8 * 1024 * 1024]) {
      const bytes = bytesOf(length, length + 5).subarray(3, length + 3)
      yield* expectEqual("created", yield* one.create(`sizes/${length}`, bytes), true)
      const found = yield* other.read(`sizes/${length}`)
      yield* expectEqual(`${length} bytes`, found && new Uint8Array(found), bytes)
    }
  }),

  law("an object does not change with the arrays that were passed and returned", function*(one) {
    const bytes = bytesOf(1, 100)
    yield* one.create("a", bytes)
    bytes.fill(0)
    const found = yield* one.read("a")
    found?.fill(0)
    yield* expectEqual("object", yield* one.read("a"), bytesOf(1, 100))
  }),

  law("creating a key again changes nothing, even with the same bytes", function*(one, other) {
    yield* one.create("log/1", bytesOf(1, 10))
    yield* expectEqual("with the same bytes", yield* one.create("log/1", bytesOf(1, 10)), false)
    yield* expectEqual("with other bytes", yield* other.create("log/1", bytesOf(2, 20)), false)
    yield* expectEqual("object", yield* one.read("log/1"), bytesOf(1, 10))
  }),

  law("one of several simultaneous creations wins, and readers see its whole object or none", function*(one, other) {
    const versions = Array.from({ length: 6 }, (_, i) => bytesOf(i, 20_000 + i))
    for (let round = 0; round < 10; round++) {
      const key = `race/${round}/object`
      // S3 may refuse a request that meets another one.
      const creations = versions.map((bytes, i) =>
        Effect.retry((i % 2 === 0 ? one : other).create(key, bytes), { times: 20, while: (error) => error.isTransient })
      )
      const [won, seen] = yield* Effect.all([
        Effect.all(creations, { concurrency: "unbounded" }),
        Effect.forEach(versions, () => other.read(key))
      ], { concurrency: 2 })
      yield* expectEqual(`winners of ${key}`, won.filter(Boolean).length, 1)
      for (const found of [...seen.filter((bytes) => bytes !== null), yield* one.read(key)]) {
        yield* expectEqual(key, found, versions[won.indexOf(true)])
      }
    }
  }),

  law("a removed key is neither read nor listed, and can be created again", function*(one, other) {
    yield* createAll(one, ["a/b/c", "a/d"])
    yield* one.remove("a/b/c")
    yield* expectEqual("read", yield* other.read("a/b/c"), null)
    yield* expectEqual("list", yield* listAll(other, ""), ["a/d"])
    yield* expectEqual("created", yield* other.create("a/b/c", bytesOf(2, 4)), true)
    yield* expectEqual("object", yield* one.read("a/b/c"), bytesOf(2, 4))
  }),

  law("removing a key that does not exist succeeds", function*(one) {
    yield* one.remove("never/there")
    yield* createAll(one, ["a/b"])
    yield* one.remove("a/b")
    yield* one.remove("a/b")
    yield* expectEqual("list", yield* listAll(one, ""), [])
  }),

  law("a list goes by bytes, for any prefix and from any place", function*(one, other) {
    yield* createAll(one, tree.toReversed())
    for (const prefix of ["", "a", "a/", "a/b", "a/b/", "a-", "b", "c", "c/d/"]) {
      for (const after of [undefined, "a", "a-c/d", "a/a", "a/b/c", "a/b/d/e", "a0", "z"]) {
        const expected = tree.filter((key) => key.startsWith(prefix) && key > (after ?? ""))
        yield* expectEqual(`"${prefix}" after ${after}`, yield* listAll(other, prefix, after), expected)
      }
    }
  }),

  law("a list passes no key while the keys of its earlier pages are removed", function*(one, other) {
    const keys = numbered(35)
    yield* createAll(one, keys)
    const removeAll = (page: ReadonlyArray<string>) => Effect.forEach(page, one.remove, { discard: true })
    yield* expectEqual("keys", yield* listAll(other, "log/", undefined, removeAll), keys)
  }),
  law("a bucket tells its time, and keeps no object for that", function*(one, other) {
    const [first, second] = [yield* one.now(), yield* other.now()]
    yield* expectEqual(`${first} and ${second}`, first !== null && second !== null && second >= first, true)
    yield* expectEqual("list", yield* one.list(""), { keys: [], more: false })
  })
]

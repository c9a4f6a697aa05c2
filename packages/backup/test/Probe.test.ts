/** Servers whose conditional writes race, and objects that a bucket no longer returns because of their age. */
import type { ClusterId } from "@distkv/core"
import { type Bucket, BucketFailed } from "@distkv/core/internal/backup"
import { BucketWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { Chain } from "../src/chain/Chain.ts"
import { type Head, headOfEpoch } from "../src/chain/Record.ts"
import { backedUp, keysOf, restoredKeys, writeFor } from "./worlds.ts"

/** Checks a condition when a request arrives, and stores the object later. */
const makeRacy = (world: BucketWorld, races: (key: string) => boolean): Bucket => {
  const sound = world.bucket.client(world.replicas.world.root)
  const { objects } = world.bucket
  const create = Effect.fnUntraced(function*(key: string, bytes: Uint8Array): Effect.fn.Return<boolean> {
    if (objects.has(key)) return false
    yield* Effect.sleep(1)
    objects.set(key, bytes)
    return true
  })
  return { ...sound, create: (key, bytes) => races(key) ? create(key, bytes) : sound.create(key, bytes) }
}

const probe = (world: BucketWorld, bucket: Bucket): string => {
  const verdict = Effect.match(new Chain(bucket).probe, {
    onFailure: ({ message }) => message,
    onSuccess: () => "sound"
  })
  return String(world.replicas.world.runEffect(verdict, T + 1000))
}

// fails-with: probes-one-write-at-a-time
it("a server whose conditional writes race is refused, and keeps nothing", () => {
  const world = new BucketWorld()
  assert.include(probe(world, makeRacy(world, () => true)), "accepts simultaneous writes despite If-None-Match")
  assert.isEmpty(world.bucket.keys())
})

it("a server may turn simultaneous writes away, and may refuse deletions", () => {
  const world = new BucketWorld()
  const sound = makeRacy(world, () => false)
  let running = 0
  const create: Bucket["create"] = (key, bytes) =>
    Effect.suspend(() =>
      running++ === 0 ? sound.create(key, bytes) : Effect.fail(new BucketFailed({ message: "409", isTransient: true }))
    ).pipe(Effect.ensuring(Effect.sync(() => running--)))
  const remove = () => Effect.fail(new BucketFailed({ message: "403", isTransient: false }))
  assert.include(probe(world, { ...sound, create, remove }), "sound")
})

// fails-with: probe-writes-one-key-too-fast
it.each([true, false])("a server may take one write a second for each key (it honours conditions: %s)", (isSound) => {
  const world = new BucketWorld()
  const sound = makeRacy(world, () => false)
  const writtenAt = new Map<string, number>()
  const create: Bucket["create"] = (key, bytes) =>
    Effect.suspend(() => {
      const { now } = world.replicas
      if (now < (writtenAt.get(key) ?? -Infinity) + 1000) return new BucketFailed({ message: "429", isTransient: true })
      writtenAt.set(key, now)
      return Effect.map(sound.create(key, bytes), (isNew) => isNew || !isSound)
    })
  assert.include(probe(world, { ...sound, create }), isSound ? "sound" : "ignores If-None-Match")
})

it("a probe that may not read keeps nothing, since a node repeats it for as long as that lasts", () => {
  const world = new BucketWorld()
  const read = () => Effect.fail(new BucketFailed({ message: "403", isTransient: false }))
  assert.include(probe(world, { ...makeRacy(world, () => false), read }), "403")
  assert.isEmpty(world.bucket.keys())
})

it("a server that lets the losers wait for a lock does not hold up the probe", () => {
  const world = new BucketWorld()
  const began = world.replicas.now
  let creates = 0
  world.bucket.script = ({ kind, sentAt }) =>
    kind === "create" && sentAt < began + 5 && creates++ > 0
      ? { arrivalsMs: [20 * T], end: { _tag: "Reply", to: 0, ms: 1 } }
      : undefined
  assert.include(probe(world, makeRacy(world, () => false)), "sound")
  assert.isAbove(creates, 1)
})

// fails-with: trusts-an-overwritten-claim
it.each<Partial<Head>>([{}, { term: 2, standing: "dead" }])(
  "of two writers that begin or end a cluster, one wins although a race has passed the probe (%o)",
  (change) => {
    const world = new BucketWorld()
    const bucket = makeRacy(world, (key) => key.startsWith("chain/"))
    const chains = [new Chain(bucket), new Chain(bucket)]
    const appends = chains.map((chain, i) =>
      chain.append({ ...headOfEpoch(null, String(i).repeat(32) as ClusterId, null, 0), ...change })
    )
    let winners = 0
    const race = Effect.gen(function*() {
      for (const chain of chains) yield* chain.probe
      winners = (yield* Effect.all(appends, { concurrency: 2 })).filter((link) => link !== null).length
    })
    world.replicas.world.runEffect(race, T)
    assert.strictEqual(winners, 1)
  }
)

// fails-with: keeps-an-idle-snapshot-for-ever
it.each(["idle", "busy"])("a store that is %s needs no object that is older than backupKeep", (load) => {
  const world = backedUp({ backupKeep: 20 * T }, 1)
  world.replicas.run(10 * T)
  const old = world.bucket.keys()
  if (load === "idle") world.replicas.run(26 * T)
  else writeFor(world, 25)
  for (const key of old) world.bucket.objects.delete(key)
  assert.deepStrictEqual(restoredKeys(world), keysOf(world))
})

it("the pruning removes what an interrupted probe has left, and keeps a recent one and that of older releases", () => {
  const world = backedUp({ backupKeep: 20 * T }, 1)
  const recent = `probe-${String(Math.floor(world.tail!.moment.at)).padStart(16, "0")}-a`
  for (const key of ["probe", `probe-${"0".repeat(16)}-a`, recent]) world.bucket.objects.set(key, Uint8Array.of(1))
  writeFor(world, 35)
  assert.deepStrictEqual(world.bucket.keys("probe"), ["probe", recent])
})

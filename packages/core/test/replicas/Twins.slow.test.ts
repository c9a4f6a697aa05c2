/** Sole voters beside their rivals. Worlds with one seed make equal disks, and only their meetings are connected. */
import { type ReplicaWorld, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Cause, Effect } from "effect"
import type { Address } from "../../src/domain/Identity.ts"
import { waitingOf, wholeCluster } from "./worlds.ts"

/** Closed clusters of one, which discover each other. Those with the same seed are copies. */
const makeRivals = (...seeds: ReadonlyArray<number>): Array<ReplicaWorld> => {
  const worlds = seeds.map((seed) => wholeCluster(1, { seed, expect: 1 }))
  for (const [n, replicas] of worlds.entries()) {
    replicas.close("r1")
    // The number of a run decides its random numbers.
    Object.assign(replicas.node("r1"), { runs: 100 * (n + 1), address: `10.1.0.${n}:7000`, onEnd: () => {} })
    replicas.network.neighbours = worlds.map(({ network }) => network)
    replicas.network.resolve = () => Effect.succeed(worlds.flatMap(({ all }) => all.map(({ address }) => address)))
  }
  return worlds
}

const countLeaders = (worlds: ReadonlyArray<ReplicaWorld>): number => worlds.filter(({ leader }) => leader).length

const run = (worlds: ReadonlyArray<ReplicaWorld>, ms: number, mostLeaders = 1): void => {
  for (let passed = 0; passed < ms; passed++) {
    for (const replicas of worlds) replicas.run(1)
    assert.isAtMost(countLeaders(worlds), mostLeaders, "I75")
  }
}

const start = (replicas: ReplicaWorld): void => replicas.node("r1").start()

const describeEnd = (replicas: ReplicaWorld): string => Cause.pretty(replicas.node("r1").failure ?? Cause.empty)

it("of copies that start at about the same time, at most one ever leads, and the others say why they stop", () => {
  const ends: Array<string> = []
  for (let seed = 1; seed <= 20; seed++) {
    const worlds = makeRivals(seed, seed, seed)
    for (const replicas of worlds) {
      replicas.network.handshakeMs = (seed % 4) * 300
      replicas.network.isWildcard = seed % 3 === 0
      start(replicas)
      run(worlds, (seed - 1) ** 2)
    }
    run(worlds, 7 * T)
    ends.push(...worlds.filter(({ leader }) => leader === undefined).map(describeEnd))
  }
  assert.isEmpty(ends.filter((end) => !end.includes("copies of one data directory")))
})

it("a copy that starts again and again does not stop the original", () => {
  const worlds = makeRivals(1, 1)
  const [original, copy] = [worlds[0]!, worlds[1]!]
  for (const replicas of [original, copy, copy, copy]) {
    start(replicas)
    run(worlds, 6 * T)
    assert.isTrue(original.isReady("r1"))
  }
  assert.include(describeEnd(copy), "the replica at 10.1.0.0:7000 and this one")
})

it("copies that have served apart both stop when one of them finds the other", () => {
  const worlds = makeRivals(1, 1)
  for (const replicas of worlds) {
    replicas.network.neighbours = []
    start(replicas)
  }
  run(worlds, 6 * T, 2)
  assert.strictEqual(countLeaders(worlds), 2)
  worlds[0]!.network.neighbours = [worlds[1]!.network]
  run(worlds, 12 * T, 2)
  for (const replicas of worlds) assert.include(describeEnd(replicas), "copies of one data directory")
})

it("an old copy stops if it meets a member that is ahead of it, although the original is down", () => {
  const worlds = makeRivals(1, 1)
  const [original, copy] = [worlds[0]!, worlds[1]!]
  start(original)
  original.add()
  original.awaitWhole()
  original.node("r1").crash()
  start(copy)
  run(worlds, 6 * T, 0)
  assert.include(describeEnd(copy), "is an old copy")
})

it.for([0, 6 * T])("a sole voter waits while another cluster, %i ms older, is among its peers", (ms) => {
  const worlds = makeRivals(1, 2)
  const [first, second] = [worlds[0]!, worlds[1]!]
  for (const { network } of worlds) {
    // Both listen before either asks, and each answer comes before the other can lead.
    const { resolve } = network
    network.resolve = (...args) => Effect.delay(resolve(...args), T / 2)
    network.faults.minDelayMs = 20
  }
  start(first)
  run(worlds, ms)
  start(second)
  run(worlds, 40 * T)
  assert.include(waitingOf(second, "r1"), "belongs to another cluster")
  first.lose("r1")
  second.awaitWhole()
})

it.for(["down", "unknown", "hanging", "changing"] as const)("a moved sole voter serves if its peers are %s", (kind) => {
  const replicas = wholeCluster(2, { expect: 1 })
  const node = replicas.node(replicas.voters[0]!)
  const old = node.address
  node.crash()
  node.address = replicas.newAddress()
  const found: Record<typeof kind, Effect.Effect<ReadonlyArray<Address>, string>> = {
    down: Effect.succeed([old, ...replicas.all.map(({ address }) => address)]),
    unknown: Effect.fail("no such name"),
    hanging: Effect.never,
    changing: Effect.sync(() => Array.from({ length: 20 }, () => replicas.newAddress()))
  }
  replicas.network.resolve = () => found[kind]
  node.start()
  replicas.until(
    "a ready node",
    () => replicas.isReady(node.id),
    kind === "down" || kind === "unknown" ? 6 * T : 31 * T
  )
  assert.strictEqual(replicas.leader?.id, node.id)
})

/**
 * One random run of one to three voters with a bucket, through deployments, scaling to zero and faults. In the end it
 * must serve again (I100): by itself if all stops were orderly or it has `takeoverAfter`, and otherwise after an
 * operator has declared it dead. The replicas are ephemeral, except in runs of the kind `volumes`.
 */
import { numberOf } from "@distkv/backup/internal/testing"
import { type ReplicaWorld, T } from "../replicas/ReplicaWorld.ts"
import { makePrng, type Prng } from "../world/Prng.ts"
import { BucketWorld } from "./BucketWorld.ts"
import { EpochClients } from "./EpochClients.ts"
import { IndexClients } from "./IndexClients.ts"
import { calmBucket, roughBucket } from "./SimBucket.ts"

export interface BucketStormReport {
  readonly kind: StormKind
  readonly waitsForUploads: boolean
  readonly epochs: number
  readonly acknowledged: number
  readonly lost: number
  readonly locks: number
  readonly simulatedMs: number
  readonly counts: ReadonlyMap<string, number>
  readonly hash: string
}

type StormKind = "orderly" | "takeover" | "operator" | "volumes"

const takeoverAfter = 8 * T

/** What a platform does on purpose. */
const deployments = {
  recreate: (world: BucketWorld, random: Prng) => {
    world.stop()
    world.replicas.run(random.pick([0, 3 * T]))
    world.add(random.int(1, 4))
  },
  startAllThenStopAll: (world: BucketWorld, random: Prng) => {
    const old = world.replicas.all
    world.add(random.int(1, 3))
    world.replicas.run(random.pick([0, T / 2, 4 * T]))
    world.stop(old)
  },
  evictOne: (world: BucketWorld, random: Prng) => {
    world.stop([random.pick(world.replicas.all)])
    world.add()
  },
  /** The containers restart, and their directories happen to stay. */
  restartAll: (world: BucketWorld) => {
    const { all } = world.replicas
    world.close(all)
    for (const node of all) node.start()
  }
}

const forAWhile = (replicas: ReplicaWorld, random: Prng, end: () => void): void =>
  void replicas.world.after(random.pick([T, 4 * T, 2 * takeoverAfter, 4 * takeoverAfter]), end)

const faults = {
  killSome: (world: BucketWorld, random: Prng) => {
    const victims = world.replicas.all.filter(() => random.chance(0.7))
    world.kill(victims)
    world.add(victims.length)
  },
  /** All replicas and their disks are lost at once: now, or as one of the next requests takes effect. */
  killAll: (world: BucketWorld, random: Prng) => {
    let left = random.int(0, 4)
    world.bucket.onChange.push(() => void (--left === 0 && world.replicas.all.forEach((node) => node.crash())))
    const until = world.replicas.now + 5 * T
    world.replicas.until("a request", () => left <= 0 || world.replicas.now >= until, 60 * T)
    left = -1
    world.kill()
    world.add(world.replicas.expect)
  },
  /** The next replica that changes the bucket is killed or closed before it hears of it. */
  endAtRequest: (world: BucketWorld, random: Prng) => {
    const { bucket: { onChange }, replicas } = world
    let left = random.int(1, 6)
    onChange.push(({ client }) => {
      const node = replicas.replicas.get(client)
      if (--left !== 0 || node === undefined) return
      if (random.chance(0.5)) node.crash()
      else node.close()
      replicas.world.after(random.pick([T, 30 * T]), () => node.keepUp())
    })
  },
  pauseLeader: ({ replicas }: BucketWorld, random: Prng) => {
    const nodes = random.chance(0.5) ? replicas.all : replicas.all.filter(({ id }) => id === replicas.leader?.id)
    for (const node of nodes) node.pause()
    forAWhile(replicas, random, () => nodes.forEach((node) => node.resume()))
  },
  /** The leader gets a successor while its permit lasts. */
  resetLinks: ({ replicas }: BucketWorld, random: Prng) => {
    const { leader } = replicas
    if (leader !== undefined) replicas.network.closedLinks.resetAll(leader.id, random.pick([T / 20, T, 3 * T]))
  },
  cutFromBucket: ({ bucket, replicas }: BucketWorld, random: Prng) => {
    if (random.chance(0.5)) bucket.isAway = true
    else bucket.cut(replicas.leader?.id ?? "")
    forAWhile(replicas, random, () => bucket.heal())
  },
  /** New replicas find neither the old ones, nor do those find the bucket, perhaps. Clients reach both. */
  strand: (world: BucketWorld, random: Prng) => {
    const { bucket, replicas } = world
    const old = replicas.all.map(({ id }) => id)
    if (old.length > 6) return
    world.hidden = new Set(old)
    if (random.chance(0.7)) { for (const id of old) bucket.cut(id) }
    world.add(random.int(1, 3))
    forAWhile(replicas, random, () => {
      world.hidden = new Set()
      bucket.heal()
    })
  },
  partition: ({ replicas }: BucketWorld, random: Prng) => {
    const side = replicas.all.filter(() => random.chance(0.5)).map(({ id }): string => id)
    replicas.network.partition(side, replicas.all.map(({ id }) => id).filter((id) => !side.includes(id)))
    forAWhile(replicas, random, () => replicas.network.heal())
  }
}

/** A lifecycle rule removes the oldest objects while a cluster has all data. Its leader or its seal makes up for it. */
const expireObjects = (world: BucketWorld, random: Prng): void => {
  world.awaitServing(200 * T)
  const { number } = world.tail!
  const end = random.pick([number, random.int(1, number)])
  for (const key of world.bucket.keys()) {
    if ((numberOf(key) ?? Number(/\d{16}/.exec(key))) < end) world.bucket.objects.delete(key)
  }
}

/** All volumes go back to snapshots that lack a write of the chain. Once a leader stops, the right ones return. */
const useOldVolumes = (world: BucketWorld, random: Prng): void => {
  const { bucket, bucket: { faults }, replicas } = world
  bucket.faults = calmBucket
  bucket.heal()
  world.awaitServing(200 * T)
  const goBack = world.snapshotVolumes()
  const last = Math.max(...replicas.all.map(({ disk }) => disk.last)) + random.pick([3, 20])
  replicas.until("a later record (I151)", () => world.tail!.last.index > last, 100 * T)
  for (const node of replicas.all) node.crash()
  const [goForward, { length }] = [world.snapshotVolumes(), world.stops]
  world.hasOldVolumes = true
  goBack()
  replicas.until("the stop of an old volume (I151)", () => world.stops.length > length, 100 * T)
  goForward()
  world.hasOldVolumes = false
  bucket.faults = faults
}

const crashSome = ({ replicas }: BucketWorld, random: Prng): void => {
  const victims = replicas.all.filter(() => random.chance(0.6))
  for (const node of victims) node.crash()
  replicas.run(random.pick([0, 6 * T]))
  for (const node of victims) node.start()
}

const { cutFromBucket, partition, pauseLeader, resetLinks } = faults

const stepsOf: Record<StormKind, Record<string, (world: BucketWorld, random: Prng) => void>> = {
  orderly: { ...deployments, expireObjects },
  takeover: { ...deployments, ...faults },
  operator: { ...deployments, ...faults },
  volumes: {
    restartAll: deployments.restartAll,
    crashSome,
    cutFromBucket,
    partition,
    pauseLeader,
    resetLinks,
    expireObjects,
    useOldVolumes
  }
}

const makeWorld = (
  seed: number,
  kind: StormKind,
  random: Prng,
  events: number | undefined,
  hasIndexes: boolean,
  hasInterval: boolean
): BucketWorld =>
  new BucketWorld({
    seed,
    events,
    // With short turns, a few records take several steps to fill.
    turnWork: hasIndexes ? 10_000 : undefined,
    expect: random.pick([1, 2, 3, 3]),
    fuzz: random.chance(0.3),
    freshMs: T + 1,
    settings: {
      ephemeral: kind !== "volumes",
      backupInterval: hasInterval ? random.pick([T, T, 3 * T]) : undefined,
      replaceAfter: 5 * T,
      backupKeep: random.pick([5 * T, 30 * T, 1000 * T]),
      limits: random.chance(0.5) ? { logEntries: 8, historyRevisions: 32 } : {},
      clockDrift: random.pick([undefined, 0.06]),
      // Each new replica brings another wrong wall clock. A start from the bucket counts the time without them.
      countDowntime: false,
      ...(kind === "takeover" && { takeoverAfter })
    },
    clocks: () => ({ rate: random.between(0.975, 1.025), wallOffsetMs: 3_600_000 + random.between(-20 * T, 20 * T) }),
    replay: `npm run sim -- --bucket${hasIndexes ? " --indexes" : ""} --replay ${seed}`
  })

/** Throws `SimulationFailed` at the first violation. */
export const simulateBucket = (seed: number, events?: number, hasIndexes = false): BucketStormReport => {
  const random = makePrng(seed).fork("plan")
  const kind = random.pick(["orderly", "takeover", "takeover", "operator", "volumes"] as const)
  const world = makeWorld(seed, kind, random, events, hasIndexes, kind === "volumes" || random.chance(0.25))
  const { bucket, replicas } = world
  replicas.network.closedLinks.vary()
  const clients = new EpochClients(world, T / 6)
  const indexes = hasIndexes ? new IndexClients(world) : null
  const counts = new Map<string, number>()
  // A seal waits only so long for its bucket.
  if (random.chance(0.7)) {
    bucket.faults = kind === "orderly"
      ? { ...roughBucket, silent: 0, lateMs: 3 * T }
      : roughBucket
  }
  world.name = random.pick([null, "production"])
  world.add(replicas.expect)
  const isLossless = kind === "orderly" || kind === "volumes"
  if (isLossless || random.chance(0.7)) world.awaitServing(200 * T)
  const steps = Object.entries(stepsOf[kind])
  for (let left = random.int(3, 8); left > 0; left--) {
    const [name, step] = random.pick(steps)
    counts.set(name, (counts.get(name) ?? 0) + 1)
    replicas.world.timeline.record(replicas.now, null, name)
    step(world, random)
    replicas.run(random.exponential(random.pick([T, 5 * T, 15 * T])))
  }
  bucket.faults = calmBucket
  bucket.onChange.length = 1
  replicas.run(4 * takeoverAfter)
  world.add(Math.max(0, replicas.expect - replicas.all.length))
  for (const node of replicas.all) node.keepUp()
  replicas.run(30 * T)
  // Only here is it certain that no part of the cluster serves.
  if (kind === "operator" && replicas.leader === undefined && world.tail?.standing === "open") world.declareDead()
  world.awaitServing(100 * T)
  replicas.until("a whole backup (I152)", () => world.hasAllFrom(world.tail!.floor), 150 * T)
  indexes?.end()
  const lost = clients.verify((entries) => indexes?.check("a restore", entries)).length
  if (indexes !== null) counts.set("audits of ready indexes", indexes.audits)
  if (isLossless && lost > 0) replicas.world.violate("I98", `orderly stops have lost ${lost} writes`)
  replicas.check()
  const { locks, writes: { length: acknowledged } } = clients
  const { hash } = replicas.world.timeline
  const { waitsForUploads } = world
  return {
    kind,
    waitsForUploads,
    epochs: world.epochs.length,
    acknowledged,
    lost,
    locks,
    simulatedMs: replicas.now,
    counts,
    hash
  }
}

/**
 * The plan of one random run, derived from its seed: size, timing, workload, and the kinds and rates of faults.
 *
 * Each class of faults is disabled in about half of the runs (swarm testing), because some bugs appear only without
 * certain other faults. Classes can also be disabled by hand to shrink a failure.
 */
import { type Membership, ownFeatures, type SettingsInput } from "@distkv/core"
import { feature } from "@distkv/core/internal/simulator"
import type { Workload } from "./clients/SimClient.ts"
import { drawIndexOverrides, withIndexes } from "./indexes/IndexPlan.ts"
import { calmNetwork, type NetworkFaults } from "./world/NetworkFaults.ts"
import { makePrng, type Prng } from "./world/Prng.ts"

/** The names of all kinds of faults that a simulation can inject. */
export const faultClasses = [
  "drop",
  "dropType", // mostly one type of message
  "delay",
  "duplicate",
  "replay", // much later
  "reorder",
  "clog",
  "isolate",
  "partition",
  "oneWay",
  "partial",
  "bridge", // one node joins two halves
  "swizzle", // one link after the other
  "flap",
  "slowLink",
  "pause",
  "stall", // a blocked event loop
  "crash",
  "crashPoint", // at a chosen step
  "crashAll",
  "rolling",
  "coup", // the leader dies as links heal
  "close",
  "slowDisk",
  "hangDisk",
  "failDisk",
  "fullDisk", // down to the reserve
  "noSpace",
  "wipe",
  "rot", // a flipped bit in the log
  "clockRate",
  "clockJump",
  "transfer",
  "join",
  "address",
  "forge",
  "burst",
  "tight", // small limits
  "fuzz", // the order of fibers
  "remove",
  "standing",
  "freeze", // paused and cut off
  "sick", // the disk fails, then the links
  "lag", // until it needs a snapshot
  "rollback", // an older copy of the disk
  "upgrade",
  "ring", // each node reaches a different majority
  "strobe", // a clock jumps back and forth
  "clockFar", // rates that are further apart
  "narrow", // small buffers
  "crashRare", // at a rare step
  "rotRow", // a flipped bit in the state
  "rotStart", // a flipped bit in the hard state or identity
  "rotSnapshot", // a flipped bit in a snapshot
  "replace",
  "slowNode", // slow applying
  "bandwidth",
  "kill", // a crash that closes the links
  "reset", // a closed link, which both ends notice
  "throttleDisk", // a limit of operations a second
  "starve"
] as const
/** A kind of fault that a simulation can inject. */
export type FaultClass = (typeof faultClasses)[number]

/** The parts of a plan that a user can set; the others are random. */
export interface PlanOverrides {
  readonly nodes?: number | undefined
  /** Duration of the phase with faults, in simulated milliseconds. */
  readonly faultMs?: number | undefined
  readonly off?: ReadonlyArray<FaultClass> | undefined
  /** Mostly power failures, of single nodes and of all nodes. */
  readonly power?: boolean | undefined
  /** Mostly closed links, under clients of leases and locks. */
  readonly failovers?: boolean | undefined
  /** A single storm under the clients of indexes. */
  readonly indexes?: boolean | undefined
}

/** The classes of a run with power failures: the failures, and faults that leave unfinished work for them. */
const powerClasses: ReadonlyArray<FaultClass> = ["crash", "crashPoint", "crashAll", "coup", "crashRare"]
const maybeWithPower: ReadonlyArray<FaultClass> = ["slowDisk", "tight", "fuzz", "delay", "join"]

/**
 * How a run alternates between storms with many calls and faults and quiet phases with few of both. Quiet phases are
 * long enough for problems that appear only after silence or slow drift, and cheap, because little happens. Times in
 * milliseconds.
 */
export interface Pace {
  readonly stormMs: number
  /** Duration of the quiet phase after each storm; 0 for none. */
  readonly quietMs: number
  /** Mean time between two faults, in a storm and in a quiet phase. */
  readonly stormEventMs: number
  readonly quietEventMs: number
  /** Mean time between two calls of all clients together, in quiet phases and while nodes join with slow snapshots. */
  readonly quietCallMs: number
}

/** True during a quiet phase. `sinceMs` is the time since the start of the faults. */
export const isQuiet = ({ quietMs, stormMs }: Pace, sinceMs: number): boolean =>
  quietMs > 0 && sinceMs % (stormMs + quietMs) >= stormMs

export interface SimPlan {
  readonly seed: number
  readonly overrides: PlanOverrides
  readonly nodes: number
  readonly begin: "founded" | "joined"
  readonly classes: ReadonlySet<FaultClass>
  /** See `SimClusterOptions`. */
  readonly stored?: Pick<Membership, "features" | "level"> | undefined
  /** The election timeout, in milliseconds. */
  readonly electionTimeoutMs: number
  readonly heartbeatMs: number
  readonly settings: SettingsInput
  /** The most by which a wall clock is wrong at the start, in milliseconds. */
  readonly wallErrorMs: number
  readonly clientsPerNode: number
  /** True if each node has an additional client that only reads, and so continues while writing clients wait. */
  readonly hasReaders: boolean
  readonly workload: Workload
  readonly faultMs: number
  /** True if a calm phase follows, with at most one faulty member. */
  readonly hasCalm: boolean
  readonly pace: Pace
  readonly network: NetworkFaults
  /** Mean duration of a disk write, in milliseconds. */
  readonly diskMs: number
  readonly fuzz: { readonly preemptEvery: number } | undefined
  /** The machines' slowness and the amount of work per turn; see `SimClusterOptions`. */
  readonly slowness?: number | undefined
  readonly turnWork?: number | undefined
  readonly historyFloorMs?: number | undefined
}

/** True if snapshots are so slow that the entries after them may be compacted in the meantime. */
export const isSlow = ({ limits }: SettingsInput): boolean => (limits?.snapshotBytesPerSecond ?? 1_000_000) < 1_000_000

/** Derives a plan from a seed. */
export const drawPlan = (seed: number, overrides: PlanOverrides = {}): SimPlan =>
  overrides.failovers === true
    ? drawFailoverPlan(seed, overrides)
    : overrides.indexes === true
    ? withIndexes({ ...drawGeneralPlan(seed, drawIndexOverrides(seed, overrides)), overrides })
    : drawGeneralPlan(seed, overrides)

const failoverClasses: ReadonlyArray<FaultClass> = ["kill", "reset"]
const maybeWithFailovers: ReadonlyArray<FaultClass> = [
  ...["partial", "pause", "close", "transfer", "standing"] as const,
  ...["slowDisk", "delay", "duplicate", "reorder", "clockRate", "fuzz"] as const
]

/** A single storm of closed links. With the default timing, each message takes 100 ms. */
const drawFailoverPlan = (seed: number, overrides: PlanOverrides): SimPlan => {
  const { nodes = makePrng(seed).fork("voters").pick([3, 3, 4, 5]), off = [] } = overrides
  const others = faultClasses.filter((name) => !maybeWithFailovers.includes(name))
  const plan = drawGeneralPlan(seed, { nodes, off: [...off, ...others] })
  const { classes, electionTimeoutMs, network, pace, workload } = plan
  return {
    ...plan,
    overrides,
    classes: new Set([...classes, ...failoverClasses.filter((name) => !off.includes(name))]),
    workload: { ...workload, leases: true, recipes: true, leaseReads: 0.5, thinkMs: electionTimeoutMs / 4 },
    faultMs: overrides.faultMs ?? 60 * electionTimeoutMs,
    hasCalm: false,
    pace: { ...pace, quietMs: 0, stormEventMs: 2 * electionTimeoutMs },
    network: electionTimeoutMs === 1000 ? { ...network, minDelayMs: 100 } : network
  }
}

const drawGeneralPlan = (seed: number, overrides: PlanOverrides): SimPlan => {
  const random = makePrng(seed).fork("plan")
  const drawn = random.fork("classes")
  const isPower = overrides.power === true
  const classes = new Set(
    faultClasses.filter((name) => drawn.chance(0.5) && (!isPower || maybeWithPower.includes(name)))
  )
  if (isPower) { for (const name of powerClasses) classes.add(name) }
  // Nodes that are lost and nodes that are removed could together be a quorum, which no cluster survives.
  const isShrinking = classes.has("remove") || classes.has("standing")
  const losing = ["wipe", "rot", "rollback"] as const
  if (isShrinking && losing.some((name) => classes.has(name))) {
    for (const name of random.fork("shrink").pick([["remove", "standing"], losing] as const)) classes.delete(name)
  }
  if (classes.has("remove") || classes.has("standing")) {
    for (const name of ["rotRow", "rotStart"] as const) classes.delete(name)
  }
  for (const off of overrides.off ?? []) classes.delete(off)
  const size = random.fork("size")
  const nodes = overrides.nodes ?? size.pick([1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 6, 7])
  const [electionTimeoutMs, heartbeatMs] = size.pick([[150, 30], [300, 60], [300, 60], [1000, 300]] as const)
  const pace = isPower ? powerPace(electionTimeoutMs) : drawPace(random.fork("pace"), electionTimeoutMs)
  const begin = nodes > 1 && size.chance(0.25) ? "joined" : "founded"
  return {
    seed,
    overrides,
    nodes,
    begin,
    classes,
    stored: begin === "founded" && classes.has("upgrade") ? drawStored(random.fork("stored")) : undefined,
    electionTimeoutMs,
    heartbeatMs,
    settings: {
      electionTimeout: electionTimeoutMs,
      // With the default timing, a leader skips heartbeats.
      heartbeat: electionTimeoutMs === 1000 ? undefined : heartbeatMs,
      // A correct bound: it covers the fastest and the slowest possible clock of the run.
      clockDrift: random.fork("lease").chance(0.5) ? rateRatio(classes) - 1 : undefined,
      countDowntime: random.fork("downtime").chance(0.75),
      ...drawSettings(random.fork("settings"), classes.has("tight"))
    },
    wallErrorMs: random.fork("wall").pick([0, 20, 2 * 86_400_000]),
    clientsPerNode: size.int(1, nodes > 3 ? 2 : 3),
    hasReaders: random.fork("readers").chance(0.6),
    workload: drawWorkload(random.fork("workload")),
    faultMs: overrides.faultMs ?? pace.stormMs + pace.quietMs,
    hasCalm: !isPower && random.fork("calm").chance(0.3),
    pace,
    network: drawNetwork(random.fork("network"), classes, electionTimeoutMs),
    diskMs: random.fork("disk").exponential(classes.has("slowDisk") ? electionTimeoutMs / 10 : 0.5),
    fuzz: classes.has("fuzz") ? { preemptEvery: random.fork("fuzz").pick([20, 100, 500]) } : undefined,
    slowness: classes.has("slowNode") ? random.fork("slowness").pick([1, 10, 30]) : 1,
    turnWork: classes.has("slowNode") ? random.fork("turn").pick([undefined, 2000, 10_000]) : undefined,
    historyFloorMs: random.fork("floor").pick([0, 2000, 60_000])
  }
}

/** Half of the runs begin with a log whose level must be raised first: one without the past, or one without indexes. */
const drawStored = (random: Prng): SimPlan["stored"] =>
  random.pick([undefined, undefined, { features: feature.past - 1 }, { features: ownFeatures, level: 4 }])

/** Some runs are a single storm; in others a quiet phase follows. */
const drawPace = (random: Prng, electionTimeoutMs: number): Pace => ({
  stormMs: random.int(10, 25) * electionTimeoutMs,
  quietMs: random.chance(0.3) ? 0 : random.int(60, 450) * 1000,
  stormEventMs: random.between(0.5, 5) * electionTimeoutMs,
  quietEventMs: random.between(3000, 10_000),
  quietCallMs: 450
})

const powerPace = (electionTimeoutMs: number): Pace => ({
  stormMs: 100 * electionTimeoutMs,
  quietMs: 0,
  stormEventMs: 2 * electionTimeoutMs,
  quietEventMs: 0,
  quietCallMs: 450
})

/** The rates of the slowest and the fastest possible clock of a run. */
export const clockRates = (classes: ReadonlySet<FaultClass>): readonly [slowest: number, fastest: number] =>
  classes.has("clockFar") ? [0.5, 2] : classes.has("clockRate") ? [0.6, 1.7] : [0.999, 1.001]

const rateRatio = (classes: ReadonlySet<FaultClass>): number => {
  const [slowest, fastest] = clockRates(classes)
  return fastest / slowest
}

const drawSettings = (random: Prng, isTight: boolean): SettingsInput => ({
  checkpointInterval: random.pick([50, 200, 1000, 1000]),
  commitTimeout: random.int(1000, 3000),
  ...(isTight ? { checkpointBytes: random.pick([256, 4096]) } : {}),
  limits: {
    ...(isTight
      ? {
        pendingWrites: random.pick([4, 64]),
        pendingReads: random.pick([4, 64]),
        uncommittedBytes: random.pick([512, 4096]),
        inflightBytes: random.pick([256, 2048]),
        logWindowBytes: random.pick([1, 2048]),
        historyRevisions: random.pick([10, 100]),
        historyBytes: random.pick([1024, 65_536])
      }
      : {}),
    ...drawLogLimits(random.fork("log"))
  }
})

/** Most runs compact the log early and often, so that followers need snapshots. */
const drawLogLimits = (random: Prng): SettingsInput["limits"] => ({
  logEntries: random.pick([3, 3, 10, 10, 30, 100, 100_000]),
  ...(random.chance(0.3) ? { logBytes: random.pick([1000, 10_000]) } : {}),
  ...(random.chance(0.5) ? { snapshotBytesPerSecond: random.pick([100_000, 300_000, 3_000_000]) } : {})
})

const drawWorkload = (random: Prng): Workload => ({
  keys: random.pick([1, 3, 10]),
  thinkMs: random.pick([10, 30, 80]),
  impatience: random.pick([0, 0.5, 1]),
  mix: {
    get: random.between(0, 3),
    staleGet: random.between(0, 1),
    set: random.between(1, 4),
    compareAndSet: random.between(0, 2),
    delete: random.between(0, 1),
    list: random.between(0, 0.5),
    deleteRange: random.between(0, 0.3),
    setMany: random.between(0, 0.5)
  },
  past: random.fork("past").pick([0, 0.1, 0.4]),
  modify: random.fork("modify").pick([0, 0, 0.3]),
  tokens: random.fork("tokens").chance(0.25),
  leases: random.fork("leases").chance(0.4),
  recipes: random.fork("recipes").chance(0.2),
  txn: random.fork("txn").pick([0, 0.1, 0.4]),
  watch: random.fork("watch").pick([0, 0.5, 1]),
  leaseReads: random.fork("lease").pick([0, 0.5, 1]),
  keyed: random.fork("keyed").pick([0, 0.3, 1]),
  timeoutMs: random.pick([[300, 2000], [1000, 5000], [50, 5000]] as const),
  valueLength: random.pick([1, 20, 300])
})

const drawNetwork = (random: Prng, classes: ReadonlySet<FaultClass>, electionTimeoutMs: number): NetworkFaults => ({
  ...calmNetwork(),
  minDelayMs: classes.has("delay") ? random.between(0, 0.03 * electionTimeoutMs) : random.between(0.05, 0.5),
  meanDelayMs: classes.has("delay") ? random.between(0.01, 0.1) * electionTimeoutMs : random.between(0.05, 1),
  spikeChance: classes.has("delay") ? random.between(0, 0.05) : 0,
  spikeMs: random.between(0.1, 3) * electionTimeoutMs,
  // A link's capacity per election timeout: from three pieces of a snapshot to so much that only bursts are queued.
  ...(classes.has("bandwidth")
    ? { bytesPerMs: random.fork("bandwidth").pick([100_000, 400_000, 2_000_000]) / electionTimeoutMs }
    : {}),
  ...(classes.has("narrow") ? { linkBytes: random.fork("narrow").pick([300, 2000, 20_000]) } : {}),
  dropChance: classes.has("drop") ? random.between(0, 0.3) : 0,
  dropTypes: classes.has("dropType")
    ? new Map([[
      random.pick(["AppendReply", "AppendRequest", "VoteReply", "VoteRequest", "ForwardReply", "ReadIndexReply"]),
      random.between(0.3, 0.9)
    ]])
    : new Map(),
  duplicateChance: classes.has("duplicate") ? random.between(0, 0.5) : 0,
  replayChance: classes.has("replay") ? random.between(0, 0.1) : 0,
  replayMs: random.fork("replay").pick([3, 10, 100]) * electionTimeoutMs,
  reorders: classes.has("reorder")
})

/** Encodes a plan as a token: the seed and the overrides. */
export const tokenOf = ({ overrides, seed }: SimPlan): string => {
  const { failovers, faultMs, indexes, nodes, off, power } = overrides
  return [
    String(seed),
    power === true ? "power" : "",
    failovers === true ? "failovers" : "",
    indexes === true ? "indexes" : "",
    nodes === undefined ? "" : `n${nodes}`,
    faultMs === undefined ? "" : `d${faultMs}`,
    off === undefined || off.length === 0 ? "" : `off-${off.join("-")}`
  ].filter((part) => part !== "").join(".")
}

/** Decodes a token. Throws if it is invalid. */
export const planOf = (token: string): SimPlan => {
  const [seed = "", ...parts] = token.split(".")
  if (!/^\d{1,15}$/.test(seed)) throw new Error(`"${token}" is not a replay token, which begins with a seed`)
  let overrides: PlanOverrides = {}
  for (const part of parts) {
    if (/^n\d+$/.test(part)) overrides = { ...overrides, nodes: Number(part.slice(1)) }
    else if (/^d\d+$/.test(part)) overrides = { ...overrides, faultMs: Number(part.slice(1)) }
    else if (["power", "failovers", "indexes"].includes(part)) overrides = { ...overrides, [part]: true }
    else if (part.startsWith("off-")) overrides = { ...overrides, off: part.slice(4).split("-").map(classOf) }
    else throw new Error(`the replay token has an unknown part "${part}"`)
  }
  return drawPlan(Number(seed), overrides)
}

const classOf = (name: string): FaultClass => {
  const found = faultClasses.find((known) => known === name)
  if (found === undefined) throw new Error(`there is no fault class "${name}"`)
  return found
}

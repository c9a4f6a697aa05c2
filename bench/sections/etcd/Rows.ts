/** The loads of the section `etcd`. */
import { type Memory, readMemory, spawnChild } from "@distkv/harness"
import { createInterface } from "node:readline"
import type { Latency, LoadResult } from "../../Contender.ts"
import type { Options } from "../../Options.ts"
import type { Measurement } from "../../Rounds.ts"
import { fill, type Flags, generate, measure, type System } from "./Systems.ts"

export interface Row {
  /** For `--rows`. */
  readonly name: string
  readonly label: string
  readonly clients: number
  /** False if a load is one piece of work, which ignores `ms`. */
  readonly isTimed: boolean
  readonly load: (system: System, ms: number) => Promise<LoadResult>
}

/** Rows that share their data. Each stage has new clusters, so that the history of one does not weigh on the next. */
export interface Stage {
  readonly name: string
  readonly prepare: (system: System) => Promise<unknown>
  readonly rows: ReadonlyArray<Row>
}

interface ListResult extends LoadResult {
  /** The leader's. */
  readonly peak: Memory
  /** The time from sending a put to its event. */
  readonly events: Latency
}

export type ListMeasurement = Measurement & ListResult

/** The watcher has a process of its own, so that it does not wait for the client that decodes the lists. */
const listBesideWatch = async (system: System, flags: Flags): Promise<ListResult> => {
  const probe = spawnChild(system.command("leader", { load: "probe" }), { stdio: ["pipe", "pipe", "inherit"] })
  if (probe.stdout === null) throw new Error("the watcher has no output")
  const lines = createInterface(probe.stdout)[Symbol.asyncIterator]()
  await lines.next()
  const pid = system.cluster.processes()[0]?.pid ?? 0
  let peak = readMemory(pid)
  const sampler = setInterval(() => {
    const { anonymous, resident } = readMemory(pid)
    peak = { anonymous: Math.max(peak.anonymous, anonymous), resident: Math.max(peak.resident, resident) }
  }, 10)
  const listed = await measure(system, "leader", flags).finally(() => {
    clearInterval(sampler)
    probe.stdin?.end()
  })
  const { done, value } = await lines.next()
  if (done === true) throw new Error(`${system.name}: the watcher failed during the lists`)
  return { ...listed, peak, events: (JSON.parse(value) as LoadResult).latency }
}

const makeCalls = ({ at, clients: levels = [64, 256], quick }: Options): Stage => {
  const keys = quick ? 1000 : 10_000
  const kinds = [["get", "getting", { reads: 1 }], ["put", "putting", {}], ["txn", "updating", {
    update: true
  }]] as const
  return {
    name: "calls",
    prepare: (system) => fill(system, keys),
    rows: kinds.flatMap(([name, verb, flags]) =>
      levels.map((clients): Row => ({
        name,
        label: `${clients} ${verb}`,
        clients,
        isTimed: true,
        load: (system, ms) => measure(system, at, { ...flags, clients, keys, duration: `${ms}ms` })
      }))
    )
  }
}

const makeWatches = ({ quick, rows }: Options): Stage => {
  const flags = { clients: 1000, changes: quick ? 2 : 30, "value-bytes": 256 }
  return {
    name: "watches",
    prepare: async (system) =>
      rows?.includes("resume") !== false && generate(system, "leader", { ...flags, load: "history" }),
    // The watchers resume first, since they count back from the present revision.
    rows: [{
      name: "resume",
      label: "1,000 resuming",
      clients: flags.clients,
      isTimed: false,
      load: (system) => measure(system, "all", { ...flags, load: "resume" })
    }, {
      name: "fan-out",
      label: "1,000 seeing",
      clients: flags.clients,
      isTimed: true,
      load: (system, ms) => measure(system, "all", { ...flags, load: "fan-out", duration: `${ms}ms` })
    }]
  }
}

export const countListedKeys = ({ keys, quick }: Options): number => keys?.[0] ?? (quick ? 2000 : 100_000)

const makeRanges = (options: Options): Stage => {
  const keys = countListedKeys(options)
  return {
    name: "ranges",
    prepare: (system) => fill(system, keys),
    rows: [{
      name: "pages",
      label: "pages",
      clients: 1,
      isTimed: false,
      load: (system) => measure(system, "all", { load: "page", clients: 3, keys })
    }, {
      name: "lists",
      label: "lists",
      clients: 10,
      isTimed: false,
      load: (system) => listBesideWatch(system, { load: "list", clients: 10, keys })
    }]
  }
}

/** The stages with the rows that `--rows` selects. */
export const selectStages = (options: Options): ReadonlyArray<Stage> => {
  const stages = [makeCalls(options), makeWatches(options), makeRanges(options)]
  const unknown = options.rows?.find((name) => !stages.some(({ rows }) => rows.some((row) => row.name === name)))
  if (unknown !== undefined) throw new Error(`--rows: the section etcd has no row ${unknown}`)
  return stages
    .map((stage) => ({ ...stage, rows: stage.rows.filter(({ name }) => options.rows?.includes(name) ?? true) }))
    .filter(({ rows }) => rows.length > 0)
}

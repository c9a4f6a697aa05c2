/**
 * Replays the log writes of simulated nodes to segments, on a disk that repeatedly loses power. The simulated world
 * cannot wait for promises, so the segments follow afterwards. At each start of a node, they must hold the same as its
 * simulated disk did.
 */
import type { LogId, LogWrite } from "@distkv/core"
import { DistKv } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Step } from "../../src/log/segments/Frame.ts"
import { SegmentLog } from "../../src/log/segments/SegmentLog.ts"
import { someIdentity } from "../directories.ts"
import { after, completes, contentOf, lastOf, type Model, nothingYet } from "./LogModel.ts"
import { type Draw, drawFrom, PowerDisk } from "./PowerDisk.ts"

const segmentBytes = 4096

/** A run of a node, from one start to the next. */
interface Run {
  /** The content of the simulated disk at the start. */
  readonly found: Model
  /** The steps that became durable in this run, in order. */
  readonly steps: Array<Step>
}

/** Records the writes to a node's simulated disk. */
const follow = (cluster: SimCluster, id: string): ReadonlyArray<Run> => {
  const { disk } = cluster.node(id)
  const runs: Array<Run> = []
  /** The step of the write that is being issued. */
  let issued: (() => Step) | null = null
  const { logDevice } = disk
  const write = logDevice.write.bind(logDevice)
  logDevice.write = (what, apply, ...moment) => {
    const step = issued
    return write(what, () => {
      const made = step?.()
      apply()
      if (made !== undefined) runs.at(-1)?.steps.push(made)
    }, ...moment)
  }
  const issue = <A>(step: () => Step, begin: () => A): A => {
    issued = step
    const begun = begin()
    issued = null
    return begun
  }
  const attach = disk.attach.bind(disk)
  disk.attach = (host) => {
    const { log, state } = attach(host)
    const { base, entries, hardState } = disk.copy()
    runs.push({ found: { base, entries, hardState: hardState ?? nothingYet.hardState }, steps: [] })
    return {
      state,
      log: {
        ...log,
        write: (given) => issue(() => stepOf(given), () => log.write(given)),
        compact: (to) =>
          issue(
            () => ({ hardState: null, base: later(disk.base, to, disk.termAt(to)), reset: false, entries: [] }),
            () => log.compact(to)
          )
      }
    }
  }
  return runs
}

const stepOf = ({ entries, hardState, reset }: LogWrite): Step => ({
  hardState,
  base: reset ?? null,
  reset: reset !== undefined,
  entries: entries.map((entry) => ({ ...entry, record: Uint8Array.from(entry.record) }))
})

const later = (base: LogId, index: LogId["index"], term: LogId["term"] | undefined): LogId | null =>
  term === undefined || index <= base.index ? null : { term, index }

/** Writes from all nodes while leaders and followers are isolated and lose power. Returns the runs of each node. */
const simulated = (seed: number): ReadonlyArray<ReadonlyArray<Run>> => {
  const draw = drawFrom(seed)
  const cluster = SimCluster.make({
    seed,
    settings: { checkpointInterval: 60, limits: { logEntries: 6 } },
    fuzz: { preemptEvery: 300 }
  })
  const runs = cluster.ids.map((id) => follow(cluster, id))
  cluster.start()
  for (const { disk } of cluster.nodes.values()) disk.logDevice.faults.meanDelayMs = 5
  const pick = () => cluster.ids[Math.floor(draw() * cluster.ids.length)]!
  for (let i = 0; i < 60; i++) {
    for (const id of cluster.ids) {
      const value = "x".repeat(Math.floor(draw() ** 3 * 1500))
      cluster.node(id).fork(Effect.ignore(Effect.flatMap(DistKv, (kv) => kv.set(`k${i % 7}`, value))))
    }
    const what = draw()
    if (what < 0.15) cluster.isolate(draw() < 0.7 ? cluster.leader() ?? pick() : pick())
    else if (what < 0.3) cluster.heal()
    else if (what < 0.5) cluster.crash(pick())
    cluster.run(10 + draw() * 150)
    if (draw() < 0.5) { for (const id of cluster.ids) cluster.restart(id, false) }
  }
  cluster.converge()
  for (const id of cluster.ids) cluster.crash(id)
  for (const id of cluster.ids) cluster.restart(id, false)
  return runs
}

/** Writes a node's runs to segments, with power losses during each. Returns the names of all files. */
const replay = async (runs: ReadonlyArray<Run>, draw: Draw, where: string): Promise<ReadonlySet<string>> => {
  const disk = new PowerDisk(draw)
  const names = new Set<string>()
  let model = nothingYet
  const steps = runs.flatMap(({ found, steps }, run) => [
    ...run === 0 ? [{ hardState: found.hardState, base: null, reset: false, entries: found.entries }] : [],
    ...steps
  ])
  const ends = runs.map((_, run) => 1 + runs.slice(0, run + 1).reduce((sum, { steps }) => sum + steps.length, 0))
  let done = 0
  for (let run = 0; run < runs.length; run++) {
    while (done < ends[run]!) {
      const opening = SegmentLog.open(disk.start(1 + Math.floor(draw() * 40)), segmentBytes)
      if (!await completes(opening, disk)) continue
      const log = await opening
      const found = await contentOf(log)
      const pending = steps[done]
      if (JSON.stringify(found) !== JSON.stringify(model) && pending !== undefined) {
        model = after(model, pending)
        done++
      }
      assert.deepStrictEqual(found, model, `${where}, step ${done}`)
      if (log.incarnation === null) {
        if (!await completes(log.claim(someIdentity.incarnation, nothingYet.hardState), disk)) continue
      }
      while (done < ends[run]! && await completes(log.write(steps[done]!), disk)) model = after(model, steps[done++]!)
      if (!disk.isOff) assert.deepStrictEqual(await contentOf(log), model, `${where}, step ${done}, while running`)
      for (const name of disk.files) names.add(name)
    }
    const next = runs[run + 1]?.found
    if (next !== undefined) assert.deepStrictEqual(model, next, `${where}, at the start of run ${run + 2}`)
  }
  const log = await SegmentLog.open(disk.start(Number.POSITIVE_INFINITY), segmentBytes)
  assert.deepStrictEqual(await contentOf(log), model, `${where}, at the end`)
  await log.close()
  return names
}

describe("segments with the writes of simulated nodes", () => {
  it("hold the same as the simulated disk at each start of a node", async () => {
    const seen = { runs: 0, cuts: 0, compactions: 0, resets: 0, votes: 0, files: 0 }
    for (let seed = 1; seed <= 8; seed++) {
      for (const [node, runs] of simulated(seed).entries()) {
        const files = await replay(runs, drawFrom(100 * seed + node), `seed ${seed}, n${node + 1}`)
        seen.files += files.size
        seen.runs += runs.length
        for (const { found, steps } of runs) {
          let model = found
          for (const step of steps) {
            const [first] = step.entries
            if (first !== undefined && !step.reset && first.index <= lastOf(model)) seen.cuts++
            if (step.base !== null) seen[step.reset ? "resets" : "compactions"]++
            if (step.hardState?.votedFor != null) seen.votes++
            model = after(model, step)
          }
        }
      }
    }
    for (const [what, times] of Object.entries(seen)) assert.isAbove(times, 3, what)
  }, 300_000)
})

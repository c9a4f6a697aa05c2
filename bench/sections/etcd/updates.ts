/** Many updates of few keys, with default settings and without an operator. */
import { maximum, readMemory } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { diskUsage } from "../../clusters/Usage.ts"
import { type Findings, reporter } from "../../report/Report.ts"
import { whole } from "../../report/Summary.ts"
import { compareWithTargets } from "../../report/Targets.ts"
import { withTestbed } from "../../Rounds.ts"
import type { Section } from "../../Section.ts"
import { fill, measure, type System, valueBytes, withSystems } from "./Systems.ts"

export interface Updates {
  readonly system: string
  /** The values that were accepted. */
  readonly mib: number
  readonly seconds: number
  readonly refused: number
  readonly refusal: string
  readonly longestMs: number
  /** The most that one node had, in bytes. */
  readonly disk: number
  readonly memory: number
}

const title = "Updates without an operator"
const clients = 256

/** Writes in slices, and stops after the first one with a refusal. */
const update = async (system: System, keys: number, mib: number, sliceMs: number): Promise<Updates> => {
  const { cluster, name } = system
  await fill(system, keys)
  let sum: Updates = { system: name, mib: 0, seconds: 0, refused: 0, refusal: "", longestMs: 0, disk: 0, memory: 0 }
  while (sum.mib < mib && sum.refused === 0) {
    await cluster.ready()
    const slice = await measure(system, "leader", { clients, keys, duration: `${sliceMs}ms` })
    sum = {
      system: name,
      mib: sum.mib + slice.operations * valueBytes / 2 ** 20,
      seconds: sum.seconds + slice.seconds,
      refused: slice.errors,
      refusal: slice.firstError ?? "",
      longestMs: Math.max(sum.longestMs, slice.latency.max),
      disk: maximum([sum.disk, ...cluster.folders().map(diskUsage)]),
      memory: maximum([sum.memory, ...cluster.processes().map(({ pid }) => readMemory(pid).anonymous)])
    }
    console.error(`${name}: ${whole(sum.mib)} MiB in ${whole(sum.seconds)} s, ${whole(sum.disk / 1e6)} MB on disk`)
  }
  return sum
}

const makeFindings = (all: ReadonlyArray<Updates>, keys: number): Findings => ({
  notes: [
    `${clients} callers of etcd's Go client put ${whole(valueBytes)} bytes to ${whole(keys)} keys, at the leader`,
    "both systems have their default settings, and nobody compacts or defragments",
    "disk and memory: the most that one node had after a slice; memory without mapped files"
  ],
  tables: [{
    title,
    heads: ["", "MiB written", "seconds", "longest call, ms", "disk MB", "memory MB", "refused", "first refusal"],
    rows: all.map(({ disk, longestMs, memory, mib, refusal, refused, seconds, system }) => [
      system,
      ...[mib, seconds, longestMs, disk / 1e6, memory / 1e6, refused].map(whole),
      refusal
    ])
  }, compareWithTargets("etcd-updates", encryption, all)],
  charts: [],
  raw: all
})

export const etcdUpdates: Section = {
  name: "etcd-updates",
  title,
  about: "10 GiB of updates to 100 MB of keys over etcd's protocol, with default settings, beside etcd",
  run: (options) =>
    withTestbed(options, async (testbed) => {
      const keys = options.keys?.[0] ?? (options.quick ? 1000 : 50_000)
      const mib = options.mib ?? (options.quick ? 2 : 10_240)
      const { print, save } = reporter("etcd-updates", title, options)
      const all: Array<Updates> = []
      await withSystems(testbed, options, "updates", async (systems) => {
        for (const system of systems) {
          await testbed.wake([system.cluster])
          all.push(await update(system, keys, mib, (options.seconds ?? (options.quick ? 0.5 : 10)) * 1000))
          save(makeFindings(all, keys))
        }
      }, [])
      print(save(makeFindings(all, keys)))
    })
}

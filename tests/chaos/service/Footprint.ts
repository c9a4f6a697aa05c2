/** Whether the memory, descriptors and disk space of the replicas level off. It needs Linux. */
import { maximum, pidOf, readMemory } from "@distkv/harness"
import { once } from "node:events"
import { readdirSync, statSync } from "node:fs"
import { join } from "node:path"
import { auditMemory, formatMemory, measureGrowth, type MemorySample } from "../audit/MemoryAudit.ts"
import { atMost, type Figure } from "../run/Report.ts"
import { type Replica, stallMs } from "./Replicas.ts"

export interface Footprint extends MemorySample {
  readonly descriptors: number
  readonly diskMiB: number
}

const MiB = 2 ** 20

export const measureFootprint = async ({ child, dataDir, name }: Replica, hadKills: boolean): Promise<Footprint> => {
  const pid = pidOf(child!)
  child!.send("memory")
  const [{ liveBytes }] = await once(child!, "message", { signal: AbortSignal.timeout(stallMs) })
  const blocks = readdirSync(dataDir, { recursive: true, encoding: "utf8" })
    .reduce((sum, file) => sum + (statSync(join(dataDir, file), { throwIfNoEntry: false })?.blocks ?? 0), 0)
  return {
    node: name,
    pid,
    hadKills,
    liveMiB: liveBytes / MiB,
    anonymousMiB: readMemory(pid).anonymous / MiB,
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
    diskMiB: blocks * 512 / MiB
  }
}

export const formatFootprints = (all: ReadonlyArray<Footprint>): string =>
  `live/anonymous MiB ${formatMemory(all)}; descriptors ${all.map(({ descriptors }) => descriptors).join(" ")}; ` +
  `disk MiB ${all.map(({ diskMiB }) => diskMiB.toFixed(0)).join(" ")}`

export const auditFootprints = (all: ReadonlyArray<Footprint>): ReadonlyArray<Figure> => {
  const findGrowth = (samples: ReadonlyArray<Footprint>, field: "descriptors" | "diskMiB"): number =>
    maximum(
      Array.from(
        Map.groupBy(samples, ({ node }) => node).values(),
        (own) => measureGrowth(own.map((one) => one[field]))
      )
    )
  return [
    ...auditMemory(all).figures,
    atMost(
      "descriptor growth within a process",
      findGrowth(all.filter(({ hadKills }) => !hadKills), "descriptors"),
      16,
      ""
    ),
    // The log grows and shrinks by segments of 16 MiB.
    atMost("disk growth", findGrowth(all, "diskMiB"), 32, "MiB")
  ]
}

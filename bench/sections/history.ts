/** Values that are replaced again and again: whether the history stays within its limits, and its size on disk. */
import { encryption } from "@distkv/transport-ssh"
import { statSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { gaugesOf } from "../clusters/Gauges.ts"
import { httpOf, type Servers, servers } from "../clusters/Servers.ts"
import { writesBy } from "../Contender.ts"
import type { Options } from "../Options.ts"
import { reporter } from "../report/Report.ts"
import { whole } from "../report/Summary.ts"
import { reachedIn } from "../report/Targets.ts"
import { atSite, type Site } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { needWrk } from "../Tools.ts"

const MiB = 1024 * 1024
/** The last minute is kept whatever the limits are. At this rate it is smaller than both of them. */
const valuesPerSecond = 10_000
/** A row of the table stands for so many values. */
const valuesPerRow = 250_000

const level = writesBy(256)

/** The history after some values were written. */
export interface HistorySize {
  readonly keysOfRevision: number
  readonly written: number
  readonly keptRevisions: number
  /** Of the keys and values in the history. */
  readonly keptMib: number
  /** The largest state file of all nodes. */
  readonly fileMib: number
}

/** A way to replace values. `step` returns how many it has written. */
interface Writer {
  readonly keysOfRevision: number
  readonly step: (cluster: Servers) => Promise<number>
}

const writers: ReadonlyArray<Writer> = [
  {
    keysOfRevision: 1,
    step: async (cluster) => {
      const { errors, operations } = await httpOf(cluster, "leader").load(level, 1000)
      if (errors > 0) throw new Error(`history: ${errors} writes failed`)
      return operations
    }
  },
  { keysOfRevision: 128, step: (cluster) => cluster.fill(level.keys, level.valueBytes).then(() => level.keys) }
]

const sizeOf = async (cluster: Servers) => {
  const gauge = await gaugesOf(cluster)
  return {
    keptRevisions: gauge("kv_revision") - gauge("history_compact_revision"),
    keptMib: gauge("history_bytes") / MiB,
    fileMib: Math.max(...cluster.folders().map((folder) => statSync(join(folder, "state.mdb")).blocks * 512)) / MiB
  }
}

const sizesOf = async (cluster: Servers, { keysOfRevision, step }: Writer, values: number) => {
  const sizes: Array<HistorySize> = []
  for (let written = 0; written < values;) {
    const began = performance.now()
    const more = await step(cluster)
    written += more
    if (written >= Math.min(values, (sizes.length + 1) * valuesPerRow)) {
      sizes.push({ keysOfRevision, written, ...await sizeOf(cluster) })
    }
    await sleep(Math.max(0, began + 1000 * more / valuesPerSecond - performance.now()))
  }
  return sizes
}

const measure = async (site: Site, options: Options): Promise<void> => {
  needWrk("history")
  const values = options.writes ?? (options.quick ? 5_000 : 1_500_000)
  const { print, save } = reporter("history", history.title, options)
  const clusters = writers.map(({ keysOfRevision }) => servers(site.folderOf(`history-${keysOfRevision}`)))
  await site.start(clusters)
  await site.wake(clusters)
  // No time is measured, so they may run side by side.
  const sizes = (await Promise.all(writers.map((writer, i) => sizesOf(clusters[i]!, writer, values)))).flat()
  print(save({
    notes: [
      `values of 256 bytes for 10,000 keys, at most ${whole(valuesPerSecond)} a second, on three servers`,
      "the history has its default limits: 1,000,000 revisions and 256 MiB, with about 100 bytes for each event",
      "the state file also has the present entries, and free pages for the next checkpoints"
    ],
    tables: [
      {
        title: history.title,
        heads: ["keys of a revision", "values written", "revisions kept", "their keys and values, MiB", "file, MiB"],
        rows: sizes.map(({ fileMib, keptMib, keptRevisions, keysOfRevision, written }) =>
          [keysOfRevision, written, keptRevisions, keptMib, fileMib].map(whole)
        )
      },
      reachedIn("history", encryption, { sizes })
    ],
    charts: [],
    raw: { sizes }
  }))
}

export const history: Section = {
  name: "history",
  title: "Size of the history",
  about: "whether 1.5 million replaced values stay within the history's limits on disk",
  run: (options) => atSite(options, (site) => measure(site, options))
}

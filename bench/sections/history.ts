/** Overwrites values repeatedly, and measures if the history stays within its limits, and its size on disk. */
import { maximum } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { statSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { readGauges } from "../clusters/Metrics.ts"
import { httpContender, type Servers, servers } from "../clusters/Servers.ts"
import { writesBy } from "../Contender.ts"
import type { Options } from "../Options.ts"
import { reporter } from "../report/Report.ts"
import { whole } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { type Testbed, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { needWrk } from "../Tools.ts"

const MiB = 1024 * 1024
/** The last minute is kept whatever the limits are. At this rate it is smaller than both of them. */
const valuesPerSecond = 10_000
/** The number of written values per row of the table. */
const valuesPerRow = 250_000

const level = writesBy(256)

/** The history after some values were written. */
export interface HistorySize {
  readonly keysPerRevision: number
  readonly written: number
  readonly keptRevisions: number
  /** The size of the keys and values in the history. */
  readonly keptMib: number
  /** The largest state file of all nodes. */
  readonly fileMib: number
}

/** A way to replace values. `step` returns how many it has written. */
interface Writer {
  readonly keysPerRevision: number
  readonly step: (cluster: Servers) => Promise<number>
}

const writers: ReadonlyArray<Writer> = [
  {
    keysPerRevision: 1,
    step: async (cluster) => {
      const { errors, operations } = await httpContender(cluster, "leader").load(level, 1000)
      if (errors > 0) throw new Error(`history: ${errors} writes failed`)
      return operations
    }
  },
  { keysPerRevision: 128, step: (cluster) => cluster.fill(level.keys, level.valueBytes).then(() => level.keys) }
]

const measureHistory = async (cluster: Servers) => {
  const gauge = await readGauges(cluster)
  return {
    keptRevisions: gauge("kv_revision") - gauge("history_compact_revision"),
    keptMib: gauge("history_bytes") / MiB,
    fileMib: maximum(cluster.folders().map((folder) => statSync(join(folder, "state.mdb")).blocks * 512)) / MiB
  }
}

const writeAndMeasure = async (cluster: Servers, { keysPerRevision, step }: Writer, values: number) => {
  const sizes: Array<HistorySize> = []
  for (let written = 0; written < values;) {
    const began = performance.now()
    const more = await step(cluster)
    written += more
    if (written >= Math.min(values, (sizes.length + 1) * valuesPerRow)) {
      sizes.push({ keysPerRevision, written, ...await measureHistory(cluster) })
    }
    await sleep(Math.max(0, began + 1000 * more / valuesPerSecond - performance.now()))
  }
  return sizes
}

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  needWrk("history")
  const values = options.writes ?? (options.quick ? 5_000 : 1_500_000)
  const { print, save } = reporter("history", history.title, options)
  const clusters = writers.map(({ keysPerRevision }) => servers(testbed.makePath(`history-${keysPerRevision}`)))
  await testbed.start(clusters)
  await testbed.wake(clusters)
  // No time is measured, so they may run side by side.
  const sizes = (await Promise.all(writers.map((writer, i) => writeAndMeasure(clusters[i]!, writer, values)))).flat()
  print(save({
    notes: [
      `values of 256 bytes for 10,000 keys, at most ${whole(valuesPerSecond)} a second, on three servers`,
      "the history has its default limits: 1,000,000 revisions and 256 MiB, with about 100 bytes for each event",
      "the state file also has the present entries, and free pages for the next checkpoints"
    ],
    tables: [
      {
        title: history.title,
        heads: ["keys per revision", "values written", "revisions kept", "their keys and values, MiB", "file, MiB"],
        rows: sizes.map(({ fileMib, keptMib, keptRevisions, keysPerRevision, written }) =>
          [keysPerRevision, written, keptRevisions, keptMib, fileMib].map(whole)
        )
      },
      compareWithTargets("history", encryption, { sizes })
    ],
    charts: [],
    raw: { sizes }
  }))
}

export const history: Section = {
  name: "history",
  title: "Size of the history",
  about: "the size of the history on disk after 1.5 million overwrites",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

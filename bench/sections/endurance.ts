/** Millions of writes at full speed, with the default log compaction. */
import { readMemory } from "@distkv/harness"
import { embeddedContender, onDisk } from "../clusters/Services.ts"
import { diskUsage } from "../clusters/Usage.ts"
import { writesBy } from "../Contender.ts"
import { type Findings, reporter } from "../report/Report.ts"
import { millis, whole } from "../report/Summary.ts"
import { makePlan, measureLoad, warmUp, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"

interface Slice {
  readonly written: number
  readonly perSecond: number
  readonly p99: number
  readonly max: number
  readonly errors: number
  /** The leader's. */
  readonly residentMb: number
  readonly diskMb: number
}

const makeFindings = (slices: ReadonlyArray<Slice>, clients: number): Findings => ({
  notes: [`${clients} callers in three services, 10,000 keys, 256-byte values, default compaction`],
  tables: [{
    title: "Consecutive slices",
    heads: ["writes so far", "writes/s", "p99 ms", "longest ms", "errors", "leader's resident MB", "its disk MB"],
    rows: slices.map(({ diskMb, errors, max, p99, perSecond, residentMb, written }) => [
      whole(written),
      whole(perSecond),
      millis(p99),
      whole(max),
      errors === 0 ? "" : whole(errors),
      whole(residentMb),
      whole(diskMb)
    ])
  }],
  charts: [{
    file: "endurance",
    title: "Writes per second as writes add up",
    x: { label: "writes", scale: "linear" },
    y: { label: "writes/s", scale: "linear" },
    series: [{ name: "embedded", points: slices.map(({ perSecond, written }) => ({ x: written, y: perSecond })) }]
  }],
  raw: slices
})

export const endurance: Section = {
  name: "endurance",
  title: "Millions of writes",
  about: "10 million writes at full speed under default compaction",
  run: (options) =>
    withTestbed(options, async (testbed) => {
      const { seconds, warmUp: warmSeconds } = makePlan(options, { seconds: 20 })
      const writes = options.writes ?? (options.quick ? 20_000 : 10_000_000)
      const { print, save } = reporter("endurance", endurance.title, options)
      const clients = options.clients?.[0] ?? 256
      const services = onDisk(testbed.makePath("embedded"))
      const contender = embeddedContender(services, "all")
      const slices: Array<Slice> = []
      await testbed.start([services])
      await testbed.wake([services]) // in a quick run, another section may have paused them
      await warmUp(contender, writesBy(clients), warmSeconds)
      let written = 0
      while (written < writes) {
        await services.ready() // the leader may have changed
        const { errors, latency, operations, perSecond } = await measureLoad(
          contender,
          writesBy(clients),
          seconds * 1000
        )
        if (operations === 0) throw new Error(`endurance: all ${errors} writes failed in ${seconds} s`)
        written += operations
        const [leader] = services.processes()
        slices.push({
          written,
          perSecond,
          errors,
          p99: latency.p99,
          max: latency.max,
          residentMb: readMemory(leader?.pid ?? 0).resident / 1e6,
          diskMb: diskUsage(testbed.makePath(`embedded/${leader?.name ?? ""}`)) / 1e6
        })
        console.error(`${whole(written)} writes, ${whole(perSecond)}/s`)
        save(makeFindings(slices, clients))
      }
      const report = save(makeFindings(slices, clients))
      print(report)
    })
}

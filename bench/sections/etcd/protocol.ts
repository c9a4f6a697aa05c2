/** etcd's protocol beside etcd, both under etcd's Go client. */
import { maximum } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import { type Contender, writesBy } from "../../Contender.ts"
import type { Options } from "../../Options.ts"
import { selectLists } from "../../report/EtcdFigures.ts"
import { type Findings, reporter, type Table } from "../../report/Report.ts"
import { median, summarize, summaryTable, whole } from "../../report/Summary.ts"
import { compareWithTargets } from "../../report/Targets.ts"
import {
  makePlan,
  measureLoad,
  type Measurement,
  type Plan,
  type Testbed,
  warmUpByCount,
  withStableLeader,
  withTestbed
} from "../../Rounds.ts"
import type { Section } from "../../Section.ts"
import { countListedKeys, type Row, selectStages } from "./Rows.ts"
import { type System, valueBytes, withSystems } from "./Systems.ts"

const title = "etcd's protocol"

const takeTurn = async (testbed: Testbed, system: System, row: Row, plan: Plan, round: number) => {
  const clusters = [system.cluster]
  const contender: Contender = { name: system.name, describe: "", clusters, load: (_, ms) => row.load(system, ms) }
  await testbed.wake(clusters)
  // A piece of work gets no warm-up, which could fill a cache with its own answers.
  if (row.isTimed && plan.warmUp > 0) {
    await (round === 1 ? warmUpByCount((ms) => row.load(system, ms), plan.warmUp) : row.load(system, 400))
  }
  return withStableLeader(clusters, () => measureLoad(contender, writesBy(row.clients), plan.seconds * 1000))
}

const makeListTable = (measurements: ReadonlyArray<Measurement>): Table => ({
  title: "During ten lists at once",
  heads: ["", "seconds", "leader's peak MB", "of it not files", "events: p50 ms", "latest"],
  rows: ["distkv", "etcd"].flatMap((name) => {
    const lists = selectLists(measurements, name)
    return lists.length === 0 ? [] : [[
      name,
      median(lists.map(({ seconds }) => seconds)).toFixed(1),
      whole(median(lists.map(({ peak }) => peak.resident)) / 1e6),
      whole(median(lists.map(({ peak }) => peak.anonymous)) / 1e6),
      whole(median(lists.map(({ events }) => events.p50))),
      whole(maximum(lists.map(({ events }) => events.max)))
    ]]
  })
})

const makeFindings = (measurements: ReadonlyArray<Measurement>, plan: Plan, options: Options): Findings => ({
  notes: [
    "three nodes of each system with data on disk; etcd's Go client has at most 12 connections",
    `${plan.rounds} × ${plan.seconds} s, or one piece of work; a target's range is its 95 % confidence interval`,
    `putting, updating (compare, put, else get), getting: ${whole(valueBytes)} bytes, at ${
      options.at === "all" ? "all nodes" : "the leader"
    }`,
    "seeing: a call is a write that all watchers have seen; resuming: a call is a watcher that has caught up",
    `pages, lists: ${whole(countListedKeys(options))} keys; a call is a page of 500, or a whole list`,
    ...measurements.flatMap(({ contender, firstError, label }) =>
      firstError === undefined ? [] : [`unreliable: ${contender} at ${label}: ${firstError}`]
    )
  ],
  tables: [
    summaryTable(title, "load", summarize(measurements, () => "etcd")),
    makeListTable(measurements),
    compareWithTargets("etcd", encryption, measurements)
  ].filter(({ rows }) => rows.length > 0),
  charts: [],
  raw: measurements
})

export const etcdProtocol: Section = {
  name: "etcd",
  title,
  about: "etcd's Go client on nodes with --etcd, beside etcd: calls, watchers, pages and large lists",
  run: (options) =>
    withTestbed(options, async (testbed) => {
      const defaults = makePlan(options, { seconds: 1.5 })
      const plan = { ...defaults, warmUp: options.warmUp ?? Math.min(defaults.warmUp, 2) }
      const { print, save } = reporter("etcd", title, options)
      const measurements: Array<Measurement> = []
      for (const { name, prepare, rows } of selectStages(options)) {
        await withSystems(testbed, options, name, async (systems) => {
          for (const system of systems) {
            await testbed.wake([system.cluster])
            await prepare(system)
          }
          for (const row of rows) {
            for (let round = 1; round <= plan.rounds; round++) {
              for (const system of round % 2 === 1 ? systems : systems.toReversed()) {
                const taken = await takeTurn(testbed, system, row, plan, round)
                if (taken === undefined) continue
                measurements.push({ ...taken, label: row.label, round })
                console.error(`${row.label}, round ${round}, ${system.name}: ${taken.perSecond.toFixed(1)}/s`)
              }
              save(makeFindings(measurements, plan, options))
            }
          }
        })
      }
      print(save(makeFindings(measurements, plan, options)))
    })
}

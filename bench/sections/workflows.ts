/**
 * Effect's workflows and queues on an embedded node, beside Effect's own Layers on PostgreSQL. Idle runners are not
 * paused, since they would lose their shards. Only the processes of one load run at a time.
 */
import { end, pidOf } from "@distkv/harness"
import { encryption } from "@distkv/transport-ssh"
import type { ChildProcess } from "node:child_process"
import { startScript } from "../clusters/Programs.ts"
import { mergeResults, request } from "../clusters/Services.ts"
import { type Cluster, type Contender, writesBy } from "../Contender.ts"
import type { Options } from "../Options.ts"
import { reporter } from "../report/Report.ts"
import { summarize, summaryTable } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { makePlan, measureLoad, type Measurement, type Plan, type Testbed, warmUp, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { findPostgres, type Login, startPostgres } from "../workflows/Postgres.ts"
import type { Job } from "../workflows/runner.ts"

/** Processes with one load, and the levels at which they are compared. */
interface Match {
  readonly jobs: ReadonlyArray<readonly [contender: string, job: Job]>
  readonly levels: ReadonlyArray<readonly [label: string, clients: number]>
  /** The share of the plan's seconds. */
  readonly share: number
}

const allRows = ["workflows", "queue", "backlog"]
const rewarmSeconds = 0.3

const makeContender = (name: string, job: Job): Contender & { readonly process: Cluster } => {
  const children: Array<ChildProcess> = []
  const load: Contender["load"] = async (level, ms) => {
    const reply = await request(children[0]!, { ask: "load", level, ms })
    if (reply.answer !== "load") throw new Error(`${name} answered a load with "${reply.answer}"`)
    return mergeResults([reply.result])
  }
  const script = new URL("../workflows/runner.ts", import.meta.url)
  const process: Cluster = {
    name,
    start: async () => void children.push(startScript(script, [], { BENCH_JOB: JSON.stringify(job) })),
    ready: async () => void await load(writesBy(1), 1),
    fill: async () => {},
    processes: () => children.map((child) => ({ name, pid: pidOf(child) })),
    stop: async () => void await Promise.all(children.splice(0).map((child) => end(child)))
  }
  return { name, describe: name, clusters: [process], load, process }
}

const play = async ({ jobs, levels, share }: Match, plan: Plan, add: (measurement: Measurement) => void) => {
  const contenders = jobs.map(([name, job]) => makeContender(name, job))
  try {
    for (const { process } of contenders) await process.start()
    await Promise.all(contenders.map(({ process }) => process.ready()))
    for (const [label, clients] of levels) {
      for (let round = 1; round <= plan.rounds; round++) {
        for (const contender of round % 2 === 0 ? contenders.toReversed() : contenders) {
          await warmUp(contender, writesBy(clients), share * (round === 1 ? plan.warmUp : rewarmSeconds))
          const taken = await measureLoad(contender, writesBy(clients), share * plan.seconds * 1000)
          console.error(`round ${round}, ${label}, ${contender.name}: ${Math.round(taken.perSecond)}/s`)
          add({ label, round, ...taken })
        }
      }
    }
  } finally {
    for (const { process } of contenders) await process.stop()
  }
}

const composeMatches = (testbed: Testbed, options: Options, login: Login | undefined): ReadonlyArray<Match> => {
  const rows = options.rows ?? allRows
  const unknown = rows.find((row) => !allRows.includes(row))
  if (unknown !== undefined) throw new Error(`--rows: ${unknown} is not one of ${allRows.join(", ")}`)
  const storeAt = (name: string) => ({ directory: testbed.makePath(name) })
  const compare = (load: "workflows" | "queue", noun: string, clients: ReadonlyArray<number>): Match => ({
    jobs: [
      ["embedded", { load, store: storeAt(load) }],
      ...login === undefined ? [] : [["PostgreSQL", { load, store: login }] as const]
    ],
    levels: (options.clients ?? clients).map((count) => [`${count} ${noun}`, count]),
    share: 1
  })
  const sizes = [["short backlog", 1000], [
    "long backlog",
    options.keys?.[0] ?? (options.quick ? 2000 : 100_000)
  ]] as const
  const backlog = (areDue: boolean): Match => ({
    jobs: sizes.map((
      [name, waiting]
    ) => [name, { load: "backlog", store: storeAt(`${name}-${areDue}`), waiting, areDue }]),
    levels: [[areDue ? "reading, all due" : "reading, ten due", 1]],
    share: 0.25
  })
  return [
    ...rows.includes("workflows") ? [compare("workflows", "executing", [32, 1])] : [],
    ...rows.includes("queue") ? [compare("queue", "queueing", [32])] : [],
    ...rows.includes("backlog") ? [backlog(true), backlog(false)] : []
  ]
}

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  const usual = makePlan(options, { seconds: 2 })
  const plan = { ...usual, warmUp: options.warmUp ?? Math.min(usual.warmUp, 4) }
  const programs = findPostgres()
  if (programs === undefined) console.error("PostgreSQL is missing and skipped: apt-get install postgresql")
  const isWanted = programs !== undefined && (options.only?.includes("PostgreSQL") ?? true)
  const postgres = isWanted ? await startPostgres(programs, options.dir) : undefined
  const { print, save } = reporter("workflows", workflows.title, options, "the sources")
  const raw: Array<Measurement> = []
  const conclude = () => {
    const targets = compareWithTargets("workflows", encryption, raw)
    const summaries = summarize(raw, (_, label) => label.startsWith("reading") ? "short backlog" : "PostgreSQL")
    return save({
      notes: [
        "embedded: one node on disk in the runner's process, with distkv's Layers",
        `PostgreSQL: ${postgres?.version ?? "none"} with its defaults, Effect's Layers and @effect/sql-pg`,
        "executing: workflows of three activities; queueing: as many producers as workers",
        "reading: ten messages from 300 shards, with 1,000 and with 100,000 waiting (--keys)",
        "processor time is that of the runner's process, without PostgreSQL's server",
        `rounds: ${plan.rounds} of ${plan.seconds} s, after ${plan.warmUp} s of warm-up; a quarter of that for reading`
      ],
      tables: [
        summaryTable(workflows.title, "load", summaries),
        { ...targets, rows: targets.rows.filter((row) => !row.includes("not measured")) }
      ],
      charts: [],
      raw
    })
  }
  try {
    for (const match of composeMatches(testbed, options, postgres?.login)) {
      await play(match, plan, (measurement) => raw.push(measurement))
      conclude()
    }
  } finally {
    await postgres?.stop()
  }
  print(conclude())
}

export const workflows: Section = {
  name: "workflows",
  title: "Workflows and queues",
  about: "Effect's workflows and queues beside PostgreSQL, and reads of a long backlog",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

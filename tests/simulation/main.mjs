#!/usr/bin/env node
// Runs simulated clusters, one per seed, on all cores.
import { spawnSync } from "node:child_process"
import { availableParallelism } from "node:os"
import { fileURLToPath } from "node:url"
import { parseNumber, readArguments } from "../../scripts/arguments.mjs"
import { Pool } from "./pool.mjs"
import { Totals } from "./totals.mjs"

const usage = `npm run sim -- [--seeds N] [--minutes M] [--from S] [--nodes N] [--ms N] [--off class,class]
       npm run sim -- --hours H [--workers N] [--no-shrink]
       npm run sim -- --seeds N --twice
       npm run sim -- --power-cuts N
       npm run sim -- --failovers [--seeds N] [--from S]
       npm run sim -- --indexes [--bucket] [--seeds N] [--from S]
       npm run sim -- --replay TOKEN
       npm run sim -- --bucket | --deployments [--seeds N] [--minutes M] [--from S] | [--replay SEED]
       npm run sim -- --replicas [--founding] [--seeds N] [--minutes M] [--from S] | [--replay SEED]
       npm run sim -- --replacements N [--from S]
       npm run sim -- --clients [--seeds N] [--from S] | [--replay SEED]

Without --seeds, it runs until it reaches the given minutes, simulated hours or power cuts. --twice runs each
seed twice and compares the two executions. A thousand runs or more must also cover every class of faults, every
change of role, and every message in every role.

A seed determines its whole run. The first violation of an invariant is shrunk, and printed with its last events and
the command that replays it. The exit status is then 1. --replay runs one token and prints its full timeline.

--replicas runs identical replicas, which found and keep their cluster, on one core; with --founding only until
it is whole. --replacements replaces three replicas so often. --clients runs the client against nodes that fail.
--bucket runs ephemeral replicas with a continuous backup, through deployments and takeovers.
--indexes adds clients that declare, use and drop indexes.
--deployments closes replicas without a backup, at any moment and in any order.`

const options = readArguments(usage, {
  seeds: { type: "string" },
  minutes: { type: "string" },
  hours: { type: "string" },
  "power-cuts": { type: "string" },
  failovers: { type: "boolean", default: false },
  indexes: { type: "boolean", default: false },
  twice: { type: "boolean", default: false },
  from: { type: "string", default: "1" },
  nodes: { type: "string" },
  ms: { type: "string" },
  off: { type: "string" },
  replay: { type: "string" },
  replicas: { type: "boolean", default: false },
  bucket: { type: "boolean", default: false },
  deployments: { type: "boolean", default: false },
  founding: { type: "boolean", default: false },
  clients: { type: "boolean", default: false },
  replacements: { type: "string" },
  workers: { type: "string" },
  "no-shrink": { type: "boolean", default: false }
})
const numbers =
  /** @type {const} */ (["seeds", "minutes", "hours", "power-cuts", "from", "nodes", "ms", "workers", "replacements"])
for (const name of numbers) parseNumber(usage, name, options[name] ?? "0")

/** The part of each token after the seed. */
const kind = [
  ...(options["power-cuts"] === undefined ? [] : [".power"]),
  ...(options.failovers ? [".failovers"] : []),
  ...(options.indexes ? [".indexes"] : []),
  ...(options.nodes === undefined ? [] : [`.n${options.nodes}`]),
  ...(options.ms === undefined ? [] : [`.d${options.ms}`]),
  ...(options.off === undefined ? [] : [`.off-${options.off.split(",").join("-")}`])
].join("")

/** @typedef {import("../../packages/simulator/src/Simulation.ts").SimReport} SimReport */

/** @param {SimReport} report */
const line = ({ token, violation }) => `${token}: ${violation?.invariant} ${violation?.message.split("\n")[0]}`

/** @param {SimReport} report */
const print = (report) => {
  if (report.violation === null) return
  const { at, invariant, message } = report.violation
  console.log(report.timeline)
  console.log(`\n${invariant} after ${at.toFixed(3)} ms: ${message}`)
  console.log(`replay: npm run sim -- --replay ${report.token}`)
}

/**
 * Removes classes of faults and shortens the run, as long as the same invariant breaks.
 * @param {Pool} pool
 * @param {SimReport} report
 */
const shrink = async (pool, report) => {
  const { faultClasses } = await import("@distkv/simulator")
  const { planOf, tokenOf: write } = await import("@distkv/simulator/internal")
  let best = report
  const tryPlan = async (
    /** @type {import("../../packages/simulator/src/SimPlan.ts").PlanOverrides} */ overrides
  ) => {
    const plan = planOf(best.token)
    const token = write({ ...plan, overrides: { ...plan.overrides, ...overrides } })
    const next = await pool.run({ token })
    if (next.violation?.invariant !== report.violation?.invariant) return
    best = next
  }
  for (const name of faultClasses) {
    const plan = planOf(best.token)
    if (plan.classes.has(name)) await tryPlan({ off: [...(plan.overrides.off ?? []), name] })
  }
  for (let i = 0; i < 6; i++) await tryPlan({ faultMs: Math.ceil(planOf(best.token).faultMs / 2) })
  return best
}

const replay = async (/** @type {string} */ token) => {
  const pool = new Pool(1)
  const report = await pool.run({ token, events: 100_000 })
  await pool.end()
  print(report)
  const { timeline: _, ...rest } = report
  console.log(rest)
  return report.violation === null ? 0 : 1
}

/** Yields seeds until a limit is reached or a signal arrives. */
const seeds = function*(/** @type {Totals} */ totals) {
  const limit = (/** @type {string | undefined} */ value) => value === undefined ? Infinity : Number(value)
  const { hours, minutes } = options
  const cuts = limit(options["power-cuts"])
  const isBounded = [minutes, hours, options["power-cuts"]].some((value) => value !== undefined)
  const count = options.seeds === undefined && !isBounded ? 200 : limit(options.seeds)
  let taken = 0
  let isEnded = false
  const end = () => void (isEnded = true)
  process.once("SIGINT", end).once("SIGTERM", end)
  while (
    !isEnded && taken < count && totals.seconds < limit(minutes) * 60 &&
    totals.simulatedHours < limit(hours) && totals.sums.powerCuts < cuts
  ) yield Number(options.from) + taken++
}

const many = async () => {
  const totals = new Totals()
  const pool = new Pool(options.workers === undefined ? availableParallelism() : Math.max(1, Number(options.workers)))
  /** @type {Array<SimReport>} */
  const bad = []
  let shownAt = 0
  await pool.drain(seeds(totals), async (seed) => {
    const token = `${seed}${kind}`
    let report = await pool.run({ token })
    if (options.twice) {
      const { hash, steps } = await pool.run({ token })
      if (hash !== report.hash || steps !== report.steps) {
        report = { ...report, violation: { invariant: "I26", message: "the two executions differ", at: 0 } }
      }
    }
    totals.add(report)
    if (report.violation !== null) {
      bad.push(report)
      console.log(`${process.stdout.isTTY ? "\r\u001b[2K" : ""}${line(report)}`)
    }
    if (process.stdout.isTTY) process.stdout.write(`\r\u001b[2K${totals.progress()}`)
    else if (totals.seconds - shownAt > 30) {
      shownAt = totals.seconds
      console.log(totals.progress())
    }
  })
  console.log(`${process.stdout.isTTY ? "\r\u001b[2K" : ""}${totals.progress()}`)
  console.log(totals.summary())
  if (options.twice) {
    console.log(`${totals.runs} seeds run twice: ${totals.violations === 0 ? "identical" : "NOT identical"}`)
  }
  for (const report of bad) console.log(line(report))
  const first = bad.sort((a, b) => a.simulatedMs - b.simulatedMs)[0]
  if (first !== undefined) {
    print(options["no-shrink"] || first.violation?.invariant === "I26" ? first : await shrink(pool, first))
  }
  await pool.end()
  // Coverage is required only if all classes of faults are on.
  const isWhole = totals.runs >= 1000 && options.off === undefined && options["power-cuts"] === undefined &&
    !options.failovers && !options.indexes
  const missing = isWhole ? totals.missing(totals.runs / 100) : []
  if (missing.length > 0) console.log(`too rare: ${missing.join(", ")}`)
  return totals.violations === 0 && missing.length === 0 ? 0 : 1
}

const replicas = async () => {
  const { replayBucket, replayDeployments, replayStorm, runBuckets, runDeployments, runReplacements, runStorms } =
    await import("./replicas.mjs")
  const { founding, minutes, replacements, seeds = minutes === undefined ? 200 : Infinity } = options
  const from = Number(options.from)
  if (replacements !== undefined) return runReplacements(Number(replacements), from)
  if (options.replay !== undefined) {
    const seed = parseNumber(usage, "replay", options.replay)
    if (options.deployments) return replayDeployments(seed)
    return options.bucket ? replayBucket(seed, options.indexes) : replayStorm(seed, founding)
  }
  const range = { from, seeds: Number(seeds), minutes: Number(minutes ?? Infinity) }
  if (options.deployments) return runDeployments(range)
  return options.bucket ? runBuckets(range, options.indexes) : runStorms({ ...range, foundingOnly: founding })
}

const clients = () => {
  const program = fileURLToPath(new URL("../../packages/client/test/simulation/main.ts", import.meta.url))
  const { from, replay: seed, seeds = "300" } = options
  const numbers = seed === undefined
    ? [parseNumber(usage, "from", from), parseNumber(usage, "seeds", seeds)]
    : [parseNumber(usage, "replay", seed), 1, "timeline"]
  return spawnSync(process.execPath, [program, ...numbers.map(String)], { stdio: "inherit" }).status ?? 2
}

try {
  if (options.clients) process.exitCode = clients()
  else if (options.replicas || options.bucket || options.deployments || options.founding || "replacements" in options) {
    process.exitCode = await replicas()
  } else process.exitCode = options.replay === undefined ? await many() : await replay(options.replay)
} catch (error) {
  console.error(error)
  process.exit(2)
}

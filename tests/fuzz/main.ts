/** `npm run fuzz`: any input must give a value or a typed error, in bounded time and memory. */
import { type Command, start } from "@distkv/harness"
import { once } from "node:events"
import { mkdirSync, readFileSync, realpathSync, writeFileSync } from "node:fs"
import { join, sep } from "node:path"
import { build } from "rolldown"
import { endWithUsage, parseNumber, readCommandLine } from "../../scripts/arguments.mjs"
import { installJazzer } from "./Jazzer.ts"
import { loadHarness, type Target, targets } from "./Targets.ts"

const usage = `npm run fuzz -- [NAME…] [--seconds N] | NAME --replay FILE

Fuzzes the named parsers, or all. Inputs, findings and logs stay in tests/fuzz/results, and a later run builds on them.

  --seconds N     the time for each (default 600)
  --replay FILE   gives one input to the sources, without the fuzzer

${targets.map(({ about, name }) => `  ${name.padEnd(15)} ${about}`).join("\n")}`

/** The bounds of one input, and of the process with the fuzzer's own memory. */
const limits = { ms: 10_000, megabytes: 1024 }

const readChoices = (): { chosen: ReadonlyArray<Target>; seconds: number; replay: string | undefined } => {
  const find = (name: string): Target =>
    targets.find((one) => one.name === name) ?? endWithUsage(usage, `there is no parser ${name}`)
  const options = { seconds: { type: "string", default: "600" }, replay: { type: "string" } } as const
  const { positionals, values: { replay, seconds } } = readCommandLine(usage, options)
  if (replay !== undefined && positionals.length !== 1) endWithUsage(usage, "--replay needs one name")
  const chosen = positionals.length > 0 ? positionals.map(find) : targets
  return { chosen, seconds: Math.max(1, parseNumber(usage, "seconds", seconds)), replay }
}

/** Only the bundle is instrumented, so Effect stays outside it. */
const bundle = async ({ file }: Target, folder: string): Promise<string> => {
  const [input, output] = [join(folder, "entry.mjs"), join(folder, "harness.cjs")]
  writeFileSync(input, `export { fuzz } from ${JSON.stringify(file)}\n`)
  const external = /^(effect|@effect|lmdb|ssh2|ws|koffi)(\/|$)/
  await build({ input, external, platform: "node", logLevel: "silent", output: { file: output, format: "cjs" } })
  return output
}

const fuzz = async (jazzer: Command, target: Target, seconds: number): Promise<boolean> => {
  const folder = join(import.meta.dirname, "results", target.name)
  const [corpus, log] = [join(folder, "corpus"), join(folder, "fuzzer.log")]
  mkdirSync(corpus, { recursive: true })
  const { listSeeds } = await loadHarness(target)
  for (const [i, seed] of listSeeds().entries()) writeFileSync(join(corpus, `seed-${i}`), seed)
  // Jazzer compares the real paths of modules, and the queue makes `results` a link.
  const own = ["--sync", "--includes", realpathSync(folder), "--timeout", `${limits.ms}`, "--disableBugDetectors", ".*"]
  const ofLibFuzzer = [
    `-max_total_time=${seconds}`,
    `-max_len=${target.maxInputBytes}`,
    `-rss_limit_mb=${limits.megabytes}`,
    `-artifact_prefix=${folder}${sep}`
  ]
  writeFileSync(log, "")
  const child = start([...jazzer, await bundle(target, folder), corpus, ...own, "--", ...ofLibFuzzer], log, {
    ipc: false
  })
  const [status]: Array<unknown> = await once(child, "exit")
  const output = readFileSync(log, "utf8")
  const [, inputs, edges] = /^#(\d+)\s+DONE\s+cov: (\d+)/m.exec(output) ?? []
  const hasPassed = status === 0 && inputs !== undefined
  console.log(
    hasPassed
      ? `${target.name}: no finding in ${inputs} inputs, which reached ${edges} edges`
      : `${target.name}: FAILED, see ${log}\n${output.split(/^#\d+.*\n/m).at(-1)?.slice(-4000)}`
  )
  return hasPassed
}

const { chosen, replay, seconds } = readChoices()
if (replay === undefined) {
  const jazzer = await installJazzer()
  let failed = 0
  for (const target of chosen) if (!await fuzz(jazzer, target, seconds)) failed++
  console.log(`${chosen.length - failed} passed, ${failed} failed`)
  process.exitCode = failed === 0 ? 0 : 1
} else {
  const harness = await loadHarness(chosen[0]!)
  console.log(harness.fuzz(readFileSync(replay)) ? "it gives a value" : "it gives a typed error")
}

/** Runs the commands of a variant, and measures their CPU time. */
import { runInGroup } from "@distkv/harness"
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Outcome } from "./Queue.ts"
import type { Variant } from "./Variants.ts"

/** A command that takes longer has failed. Otherwise one that hangs would stay the oldest, and block the queue. */
const limitMs = 3 * 3_600_000

/** The shell's `times` counts the command and all processes that were waited for, in the form `1m2.5s`. */
const withTimes = `sh -c "$1"; status=$?; times > "$2"; exit $status`

/** Undefined if the shell was ended before it could write the file. */
const parseCpuSeconds = (text: string): number | undefined =>
  text === ""
    ? undefined
    : [...text.matchAll(/(\d+)m([\d.]+)/g)].reduce((sum, [, min, sec]) => sum + 60 * Number(min) + Number(sec), 0)

export const runVariantIn =
  (cwd: string, logFolder: string) => async (variant: Variant, seed: number): Promise<Outcome> => {
    const log = join(logFolder, `${variant.name}.log`)
    const timesFile = join(logFolder, `${variant.name}.${process.pid}.times`)
    writeFileSync(log, "")
    console.log(`── ${variant.name}`)
    let result: Outcome["result"] = "passed"
    let cpuSeconds: number | undefined = 0
    for (const command of variant.commands.map((text) => text.replaceAll("$SEED", String(seed)))) {
      writeFileSync(timesFile, "")
      const outcome = await runInGroup(["sh", "-c", withTimes, "sh", command, timesFile], { cwd, log, limitMs })
      const used = parseCpuSeconds(readFileSync(timesFile, "utf8"))
      rmSync(timesFile)
      cpuSeconds = used === undefined || cpuSeconds === undefined ? undefined : cpuSeconds + used
      if (outcome === "passed") continue
      result = "failed"
      console.log(`${readFileSync(log, "utf8").split("\n").slice(-40).join("\n")}\n✗ ${outcome}: ${command}\n  ${log}`)
    }
    // The next run replaces the log, and may pass.
    if (result === "failed") copyFileSync(log, join(logFolder, `${variant.name}.failed.log`))
    return { result, cpuSeconds: cpuSeconds && Math.round(cpuSeconds) }
  }

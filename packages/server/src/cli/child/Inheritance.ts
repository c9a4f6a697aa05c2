/** Gives the command of `lock`, `elect` and `run` what this process inherited, as far as Node allows. */
import { Result } from "effect"
import type { StdioOptions } from "node:child_process"
import { existsSync, readFileSync } from "node:fs"
import { basename } from "node:path"
import { isatty } from "node:tty"

/** Standard input, output and error, and the other inherited descriptors, which `bin/descriptors.mjs` has found. */
export const inheritedStdio = (): StdioOptions =>
  (globalThis as Record<symbol, StdioOptions | undefined>)[Symbol.for("distkv.inheritedStdio")] ?? "inherit"

const parentIgnoresHangup = (): boolean => {
  const status = Result.getOrElse(Result.try(() => readFileSync(`/proc/${process.ppid}/status`, "latin1")), () => "")
  // SIGHUP is the lowest bit of the mask.
  return /^SigIgn:\s*[0-9a-f]*[13579bdf]$/m.test(status)
}

/**
 * True if this process was started with SIGHUP ignored. Node resets ignored signals before any script runs, so only
 * traces remain: bash names the program that it starts in `_`, and a script below `nohup` still ignores SIGHUP.
 */
export const isBelowNohup = (): boolean => basename(process.env["_"] ?? "") === "nohup" || parentIgnoresHangup()

const nohup = "/usr/bin/nohup"

/** Node cannot start a child with an ignored signal, but `nohup` can. On a terminal, it would redirect the streams. */
export const withHangupIgnored = (words: ReadonlyArray<string>): ReadonlyArray<string> =>
  existsSync(nohup) && ![0, 1, 2].some((descriptor) => isatty(descriptor)) ? [nohup, "--", ...words] : words

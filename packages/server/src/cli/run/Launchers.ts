/**
 * Chooses the processes that get a signal. npm and shells start a service, and do not pass signals on to it. So the
 * signal goes to the programs below them, and no further: a pool's workers are for its master to stop.
 *
 *     process                            who gets a stop signal           who gets another signal
 *     a program                          itself                           itself
 *     npm, or a shell with one command   its jobs, whose status it takes  its jobs
 *     `timeout`                          the same                         the same
 *     a script                           itself, and its jobs             the service among its jobs, or its trap
 *     a script that traps the signal     itself; `Delivery.ts` watches    the same
 */
import { basename } from "node:path"
import type { Process } from "./ProcessTable.ts"
import { isStopSignal } from "./SignalKinds.ts"

type Kind = "program" | "launcher" | "script"
type Processes = ReadonlyArray<Process>

const shell = /^-?(sh|ash|bash|dash|ksh|mksh|zsh)$/
const packageManager = /^(npm|npx|pnpm|pnpx|yarn|yarnpkg|corepack)(-cli|-[\d.]+)?(\.[cm]?js)?$/

/** True also if the system does not tell. */
const mayCatch = (one: Process, signal: NodeJS.Signals): boolean => one.readSignals()?.caught.includes(signal) ?? true

/** True for `sh -c` without an operator, which has no next step. */
const hasOneCommand = (words: ReadonlyArray<string>): boolean => {
  const at = words.findIndex((word) => /^-[a-z]*c[a-z]*$/.test(word))
  return at > 0 && words.slice(1, at).every((word) => word.startsWith("-") || word === "pipefail") &&
    !/[;&|\n`(]/.test(words.slice(at + 1).join(" ").replace(/[<>]&/g, ""))
}

const classify = ({ readSignals, readWords }: Process): Kind => {
  const words = readWords().filter((word, index) => index > 0 || basename(word) !== "busybox")
  const [first = "", second = ""] = words
  // npm replaces its command line by a title, such as "npm start".
  const name = basename(/^npm\b/.exec(first)?.[0] ?? first)
  // The one command may have set a trap, as in `. ./start.sh`.
  if (shell.test(name)) {
    return hasOneCommand(words) && !readSignals()?.caught.includes("SIGTERM")
      ? "launcher"
      : "script"
  }
  const isRunByNode = /^node(js)?$/.test(name) && (/^--run\b/.test(second) || packageManager.test(basename(second)))
  return name === "timeout" || packageManager.test(name) || isRunByNode ? "launcher" : "program"
}

export const mayTrap = (one: Process, signal: NodeJS.Signals): boolean =>
  classify(one) === "script" && mayCatch(one, signal)

/** With a trap for its end, bash catches all signals that would end it, even those that no script traps. */
export const hasExitTrap = ({ readSignals }: Process): boolean => readSignals()?.caught.includes("SIGXCPU") === true

/** True if it reads the output of another member, as `tee` does. It ends by itself after that one. */
export const isReader = (one: Process, members: Processes): boolean => {
  const pipe = one.readStreams()?.inputPipe
  return pipe !== undefined &&
    members.some(({ pid, readStreams }) => pid !== one.pid && (readStreams()?.outputPipes.includes(pipe) ?? true))
}

/** The children without the readers, oldest first. Only the last one can be in the foreground. */
export const listJobs = ({ pid }: Process, members: Processes): Processes =>
  members.filter((one) => one.parent === pid && !isReader(one, members))
    .toSorted((a, b) => a.birth - b.birth || a.pid - b.pid)

/** A shell starts a job with `&` without input, and with SIGINT ignored. A program may undo either. */
export const isInBackground = ({ readSignals, readStreams }: Process): boolean =>
  readStreams()?.hasNullInput === true || readSignals()?.ignored.includes("SIGINT") === true

/** Scripts come before their jobs, so that none starts its next step when a job ends. */
export const chooseReceivers = (roots: Processes, members: Processes, signal: NodeJS.Signals): Processes =>
  roots.flatMap((root) => {
    const kind = classify(root)
    const jobs = kind === "program" ? [] : listJobs(root, members)
    const below = (some: Processes): Processes => chooseReceivers(some, members, signal)
    if (jobs.length === 0) return [root]
    if (kind === "launcher") return below(jobs)
    if (isStopSignal(signal)) return mayCatch(root, signal) ? [root] : [root, ...below(jobs)]
    // The signal would end a process that does not catch it, so one that does is preferred.
    const isWaiting = isInBackground(jobs.at(-1)!)
    const services = below(isWaiting ? jobs : jobs.slice(-1))
    const choices = isWaiting && !hasExitTrap(root) ? [[root], services] : [services, [root]]
    return choices.map((some) => some.filter((one) => mayCatch(one, signal))).find((some) => some.length > 0) ??
      choices[0]!
  })

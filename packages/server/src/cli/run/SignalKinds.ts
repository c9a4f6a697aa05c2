/** The signals that `run` passes on, and those of them that ask a service to stop. */
import { constants } from "node:os"
import { isatty } from "node:tty"
import { readStat } from "./ProcessDetails.ts"

/** Those that cannot be caught, those that report on this process itself, and second names. */
const ownSignals = /^SIG(KILL|STOP|CHLD|PIPE|SEGV|BUS|FPE|ILL|TRAP|SYS|ABRT|XCPU|XFSZ|PROF|IOT|POLL|UNUSED)$/
/** A terminal sends these to the command itself, and Ctrl-Z must suspend this process too. */
const terminalSignals = /^SIG(TSTP|TTIN|TTOU|CONT|WINCH)$/

/** True also for a job in the foreground whose streams are all redirected. */
const hasTerminal = (): boolean => {
  const [, , group, , , foreground] = readStat(process.pid)
  return [0, 1, 2].some((descriptor) => isatty(descriptor)) || group !== undefined && group === foreground
}

/** No terminal can suspend process 1, so that passes all signals on. */
export const listRelayedSignals = (): ReadonlyArray<NodeJS.Signals> => {
  if (process.platform === "win32") return ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGBREAK"]
  const all = (Object.keys(constants.signals) as Array<NodeJS.Signals>).filter((name) => !ownSignals.test(name))
  return hasTerminal() && process.pid !== 1 ? all.filter((name) => !terminalSignals.test(name)) : all
}

export const isStopSignal = (signal: NodeJS.Signals): boolean => signal === "SIGINT" || signal === "SIGTERM"

/** Also true for the signals that stop only some programs, as SIGQUIT does nginx, and SIGWINCH Apache. */
export const mayStop = (signal: NodeJS.Signals): boolean =>
  isStopSignal(signal) || signal === "SIGBREAK" || (signal === "SIGQUIT" || signal === "SIGWINCH") && !hasTerminal()

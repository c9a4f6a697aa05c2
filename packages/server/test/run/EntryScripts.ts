/** The table of entry scripts: what each does in a container under tini, and where `distkv run` differs on purpose. */
import { constants } from "node:os"

const stops = ["SIGTERM", "SIGINT", "SIGQUIT", "SIGWINCH"] as const
export const signals = [
  ...stops,
  "SIGHUP",
  "SIGUSR1",
  "SIGUSR2",
  "SIGALRM",
  "SIGTSTP",
  "SIGTTIN",
  "SIGTTOU",
  "SIGCONT"
] as const
type Signal = typeof signals[number]
export type Event = Signal | "a crash" | "a clean exit"

export interface Outcome {
  readonly status: number
  /** The signals that each program reports before the service ends, sorted. */
  readonly service: ReadonlyArray<string>
  readonly helper: ReadonlyArray<string>
  /** False if the service is killed before it has finished its work. */
  readonly finishes: boolean
}

export interface EntryScript {
  readonly text: string
  /** True if the script's status is 0, whatever that of the service. */
  readonly hidesStatus?: boolean
  /** What a signal does under tini. By default, it reaches nobody and changes nothing. */
  readonly tini: (signal: Signal) => Partial<Outcome>
  /** What it does under `distkv run`. Undefined means the same. */
  readonly run?: (signal: Signal) => Partial<Outcome> | undefined
}

const isStop = (event: Event): boolean => stops.some((one) => one === event)
const isFatal = (signal: Signal): boolean => !/WINCH|TSTP|TTIN|TTOU|CONT/.test(signal)
const statusAfter = (signal: Signal): number => 128 + constants.signals[signal]
const reaches = (signal: Signal): Partial<Outcome> => ({ service: [signal] })
const uncaught = (signal: Signal): Partial<Outcome> =>
  isFatal(signal) ? { status: statusAfter(signal), finishes: false } : {}
/** bash ignores SIGQUIT. */
const uncaughtByBash = (signal: Signal): Partial<Outcome> => signal === "SIGQUIT" ? {} : uncaught(signal)

/** The service's own status, with which it ends after the event. */
export const chooseStatus = (event: Event): number => event === "a clean exit" || isStop(event) ? 0 : 3

export const service = "/usr/bin/python3 -S recorder.py service"
export const helper = "/usr/bin/python3 -S recorder.py helper"

export const entryScripts = {
  "exec": { text: `#!/bin/sh\nexec ${service}`, tini: reaches },
  "a helper": { text: `#!/bin/sh\n${helper} &\nexec ${service}`, tini: reaches },
  "wait -n": {
    text: `#!/bin/bash\n${service} &\n${helper} &\nwait -n`,
    tini: uncaughtByBash,
    // Either job may be the service. bash always catches SIGINT, so its jobs are suspended as for a trap.
    run: (signal) => {
      const got = signal === "SIGINT" ? ["SIGCONT", signal] : [signal]
      return { service: got, helper: got, .../TERM|INT/.test(signal) && { status: statusAfter(signal) } }
    }
  },
  "a trap": {
    text: `#!/bin/sh\nfor name in $SIGNALS; do trap "kill -s \${name#SIG} \\$!" \${name#SIG}; done\n${service} &\n` +
      "while wait $!; status=$?; [ $status -gt 128 ]; do :; done\nexit $status",
    tini: reaches,
    // The service is suspended while the trap is watched.
    run: (signal) => isStop(signal) ? { service: ["SIGCONT", signal] } : undefined
  },
  "| tee": {
    text: `#!/bin/bash\n${service} | tee service.log`,
    hidesStatus: true,
    // bash leaves SIGINT to the job in the foreground.
    tini: (signal) => signal === "SIGINT" ? {} : uncaughtByBash(signal),
    run: (signal) => ({
      service: signal === "SIGINT" ? ["SIGCONT", signal] : [signal],
      status: signal === "SIGTERM" ? 143 : 0
    })
  },
  "npm": {
    // SIGUSR1 opens npm's debugger.
    text: "#!/bin/sh\nNODE_OPTIONS=--inspect-port=0 exec npm start",
    // npm passes SIGINT on to its shell, which first waits for the service.
    tini: (signal) => signal === "SIGINT" ? { status: 130 } : signal === "SIGUSR1" ? {} : uncaught(signal),
    run: reaches
  },
  "supervisord": {
    text: "#!/bin/sh\nexec $DEBIAN supervisord --configuration supervisord.conf",
    hidesStatus: true,
    tini: (signal) =>
      /TERM|INT|QUIT|HUP/.test(signal) ? reaches("SIGTERM") : signal === "SIGUSR2" ? {} : uncaught(signal),
    // The service of a killed supervisord gets SIGTERM first.
    run: (signal) => /USR1|ALRM/.test(signal) ? { ...reaches("SIGTERM"), status: statusAfter(signal) } : undefined
  }
} satisfies Record<string, EntryScript>

export const predict = (script: EntryScript, event: Event, isTini: boolean): Outcome => {
  const usual: Outcome = {
    status: script.hidesStatus ? 0 : chooseStatus(event),
    service: [],
    helper: [],
    finishes: true
  }
  if (event === "a crash" || event === "a clean exit") return usual
  // tini drops these two, with which Gunicorn and Puma change their number of workers.
  if (isTini && (event === "SIGTTIN" || event === "SIGTTOU")) return usual
  return { ...usual, ...(isTini ? undefined : script.run?.(event)) ?? script.tini(event) }
}

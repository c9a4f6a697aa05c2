/** What has happened in one run. Its times are milliseconds since the services began to start. */
import { describeError, locateError } from "../service/Errors.ts"
import type { PassedMoment } from "../service/Moments.ts"
import type { ExplorationFailed, Fault, Step } from "./Contract.ts"

export interface Ending {
  readonly at: number
  /** The position among all beginnings and endings of the run, since many have the same time. */
  readonly order: number
  readonly text: string
  readonly isOk: boolean
}

export interface Happening extends Omit<Ending, "isOk"> {
  /** `work` is the body of a job, a lock or a leadership. `output` is what a program has printed. */
  readonly kind: "call" | "store" | "work" | "note" | "output" | "fault" | "failure"
  /** Null for the whole cluster. */
  readonly node: string | null
  end?: Ending
}

export interface Call {
  readonly action: string
  readonly n: number
  readonly happening: Happening
  /** The answer as `toComparable` writes it. It is absent unless the call has succeeded. */
  answer?: string
  /** A `Response` from status 500 on is both an answer and a failure. */
  failure?: { readonly error: unknown }
}

export const hasSucceeded = ({ answer, failure }: Call): boolean => answer !== undefined && failure === undefined

/** One attempt of a job. */
export interface JobAttempt extends Pick<Call, "failure"> {
  readonly queue: string
}

/** A call that tests the recovery. */
export interface Probe {
  readonly action: string
  readonly node: string
  readonly happening: Happening
  readonly isOk: boolean
}

/** A probe of each action on each node. Their arguments count up from `firstN`. */
export interface Round {
  readonly at: number
  readonly firstN: number
  readonly probes: ReadonlyArray<Probe>
}

export interface Finding {
  readonly reason: ExplorationFailed["reason"]
  readonly message: string
  /** The line of the check, so that shrinking does not drift to another failure. */
  readonly place: string
  readonly cause?: unknown
}

export const toFinding = (reason: Finding["reason"], prefix: string, cause: unknown): Finding => ({
  reason,
  message: prefix + describeError(cause),
  place: locateError(cause),
  cause
})

export class Journal {
  readonly happenings: Array<Happening> = []
  readonly calls: Array<Call> = []
  readonly attempts: Array<JobAttempt> = []
  readonly rounds: Array<Round> = []
  readonly struck: Array<Fault> = []
  readonly sometimes: Map<string, boolean> = new Map()
  /** The first warning about each place in the service's code. */
  readonly warnings: Map<string, string> = new Map()
  steps: ReadonlyArray<Step> = []
  moments: ReadonlyArray<PassedMoment> = []
  /** The first one ends the run. */
  finding: Finding | null = null
  isUndecided: boolean = false
  hasBegunVerify: boolean = false
  /** True during probes and in controls, which count for no assertion. Only what ends a run is a finding there. */
  isMuted: boolean = false
  /** True if the run has loaded a package for the first time, and so must be played again. */
  isDiscarded: boolean = false
  /** Names a TTL, lease or job that was too far away for the probes to wait for it. */
  longExpiry: string | null = null
  /** The number of versions in a program's rollout. */
  versions: number = 1
  readonly now: () => number
  #order = 0

  constructor(now: () => number) {
    this.now = now
  }

  begin(kind: Happening["kind"], node: string | null, text: string | (() => string)): Happening {
    const happening = { kind, node, text: "", at: this.now(), order: this.#order++ }
    if (typeof text === "string") happening.text = text
    else Object.defineProperty(happening, "text", { get: text })
    if (this.finding === null) this.happenings.push(happening)
    return happening
  }

  end(happening: Happening, text: string, isOk: boolean): void {
    if (this.finding === null) happening.end ??= { at: this.now(), order: this.#order++, text, isOk }
  }

  warn(node: string, place: string, message: string): void {
    if (this.isMuted || this.warnings.has(place)) return
    this.warnings.set(place, message)
    this.begin("note", node, `warning: ${message}`)
  }

  fail(node: string | null, finding: Finding): void {
    if (this.isMuted && finding.reason !== "stuck" && finding.reason !== "io") return
    this.begin("failure", node, finding.message)
    this.finding ??= finding
  }

  /** Ends the run, as a finding does. Nobody sees that one, since the run is played again. */
  discard(): void {
    this.isDiscarded = true
    this.finding ??= { reason: "io", message: "a package is being loaded", place: "" }
  }

  /** True if both runs have failed in the same check. */
  failsLike({ finding }: Journal): boolean {
    return this.finding?.reason === finding?.reason && this.finding?.place === finding?.place
  }
}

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
  /** `work` is the body of a job, a lock or a leadership. */
  readonly kind: "call" | "store" | "work" | "note" | "fault" | "failure"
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
  failure?: { readonly error: unknown }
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
  readonly now: () => number
  #order = 0

  constructor(now: () => number) {
    this.now = now
  }

  begin(kind: Happening["kind"], node: string | null, text: string): Happening {
    const happening = { kind, node, text, at: this.now(), order: this.#order++ }
    if (this.finding === null) this.happenings.push(happening)
    return happening
  }

  end(happening: Happening, text: string, isOk: boolean): void {
    if (this.finding === null) happening.end ??= { at: this.now(), order: this.#order++, text, isOk }
  }

  warn(node: string, place: string, message: string): void {
    if (this.warnings.has(place)) return
    this.warnings.set(place, message)
    this.begin("note", node, `warning: ${message}`)
  }

  fail(node: string | null, finding: Finding): void {
    this.begin("failure", node, finding.message)
    this.finding ??= finding
  }

  /** True if both runs have failed in the same check. */
  failsLike({ finding }: Journal): boolean {
    return this.finding?.reason === finding?.reason && this.finding?.place === finding?.place
  }
}

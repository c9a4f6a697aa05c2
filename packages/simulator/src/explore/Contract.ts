/** The public names of `explore` that both APIs share. This file imports nothing, so its types need no Effect. */

/** What a test uses to state its rules. They work anywhere: in fakes, actions, handlers and `verify`. */
export interface Checks {
  /** Fails the run with `text` unless `holds` is true. */
  readonly always: (holds: boolean, text: string) => void
  /** Fails the exploration unless `holds` was true for this `text` in at least one run. */
  readonly sometimes: (holds: boolean, text: string) => void
  /** Adds a line to the story of the run. */
  readonly note: (text: string) => void
}

/**
 * The initial state, and for some actions a pure function that gives the next state and the answer. Without an answer,
 * any is right. `Modelled` are the names that it has.
 */
export type ServiceModel<State, Action extends string, Modelled extends string = Action> =
  & { readonly initial: State }
  & { readonly [Name in Action]?: (state: State, n: number) => readonly [next: NoInfer<State>, answer?: unknown] }
  & { readonly [Name in Modelled]?: Name extends Action | "initial" ? unknown : "there is no such action" }

/** A kind of fault that `explore` can cause. */
export type Fault =
  | "crash"
  | "crashAll"
  | "restart"
  | "freeze"
  | "block"
  | "isolate"
  | "isolateAll"
  | "deafen"
  | "slow"
  | "skew"

/** A store call, a watch, or the body of a lock, a leadership or a job. */
export type Activity =
  | "get"
  | "getMany"
  | "list"
  | "watch"
  | "set"
  | "setMany"
  | "delete"
  | "deleteRange"
  | "modify"
  | "txn"
  | "lock"
  | "tryLock"
  | "lead"
  | "job"

/**
 * A moment in a service's work, or of a Redis command in capitals, such as `"after SETNX"`. `during` is for writes and
 * commands: it has left its node, and has no answer yet.
 */
export type Moment = `${"before" | "during" | "after"} ${Activity | Uppercase<string>}` | "after note"

/** A call of an action. If its node is down or frozen, it waits. */
export interface CallStep {
  /** Milliseconds since the services began to start. */
  readonly at: number
  /** `n1`, `n2` and so on. */
  readonly node: string
  readonly call: string
  /** The action's argument. Default: the step's position, counted from 1. */
  readonly n?: number | undefined
}

/** A fault, which ends by itself. */
export interface FaultStep {
  /** Milliseconds since the services began to start. */
  readonly at: number
  /** With `when`, it may be left out: the fault then strikes the node that reaches the moment. */
  readonly node?: string | undefined
  readonly fault: Fault
  /** How long it lasts. */
  readonly ms: number
  /** The fault waits from `at` until this moment. */
  readonly when?: Moment | undefined
  /** It waits for the nth such moment. Default: 1. */
  readonly nth?: number | undefined
}

/** One step of a run. */
export type Step = CallStep | FaultStep

/** The options of `explore`. */
export interface ExploreOptions {
  /** The number of runs. Default: 100. */
  readonly runs?: number | undefined
  /** Decides all runs. Default: a fresh one, or 1 with `steps`. */
  readonly seed?: number | undefined
  /** Makes one run with exactly these steps. */
  readonly steps?: ReadonlyArray<Step> | undefined
  /** The size of the cluster, from 1 to 7. Default: 3. */
  readonly nodes?: number | undefined
  /** The faults to try. Default: all but `skew`. */
  readonly faults?: ReadonlyArray<Fault> | undefined
  /** The least time between the last step and `verify`, for slow timers and long TTLs. Default: 70,000 if needed. */
  readonly settleMs?: number | undefined
  /** Checks that each action works again after the faults. Default: true, or false with `steps`. */
  readonly recovery?: boolean | undefined
  /** The folder for the HTML report of a failure, or false for none. Default: a new temporary folder. */
  readonly reportDir?: string | false | undefined
  /** Ends the exploration before its next run. */
  readonly signal?: { readonly throwIfAborted: () => void } | undefined
}

/** The counts of an exploration that has passed. */
export interface ExploreReport<Action extends string = string> {
  readonly seed: number
  readonly runs: number
  readonly actions: Readonly<Record<Action, { readonly succeeded: number; readonly failed: number }>>
  /** The attempts of jobs, by queue. That of a schedule is `cron/` and its name. */
  readonly jobs: Readonly<Record<string, { readonly succeeded: number; readonly failed: number }>>
  /** The faults that have struck. */
  readonly faults: Readonly<Partial<Record<Fault, number>>>
  /** The errors that actions have failed with, by name. */
  readonly errors: Readonly<Record<string, number>>
  /** The number of runs in which each `sometimes` held. */
  readonly sometimes: Readonly<Record<string, number>>
  /** The runs whose calls had too many possible orders to compare them with the model. */
  readonly undecided: number
  /** Mistakes in transactions, handlers that never succeeded, and recoveries that could not be awaited. */
  readonly warnings: ReadonlyArray<string>
}

/** The error of an exploration. Its message tells what happened, and its `cause` is what your code threw. */
export class ExplorationFailed extends Error {
  override readonly name = "ExplorationFailed"
  /** Which check has failed. */
  declare readonly reason:
    | "always"
    | "defect"
    | "model"
    | "verify"
    | "stuck"
    | "io"
    | "unreached"
    | "unrecovered"
    | "unrepeatable"
  declare readonly seed: number
  /** With `seed`, they repeat the failure. Empty for the reason `unreached`. */
  declare readonly steps: ReadonlyArray<Step>
  /** The path of the HTML report; null if there is none. */
  declare readonly reportFile: string | null

  constructor(
    message: string,
    fields: Pick<ExplorationFailed, "reason" | "seed" | "steps" | "reportFile">,
    options?: { readonly cause?: unknown }
  ) {
    super(message, options)
    Object.assign(this, fields)
  }
}

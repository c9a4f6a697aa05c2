/**
 * Exit statuses: 0 success · 1 failed, without effect · 2 usage · 3 key not found · 4 compare failed · 5 no leader ·
 * 6 outcome unknown · 7 not authorised · 8 lock lost · 126 and 127 as in a shell, if a command cannot be run.
 */
import { combineOutcomes } from "@distkv/core/internal"
import { Cause, Exit, Schema } from "effect"
import { CliError } from "effect/cli"

export const ExitStatus = {
  done: 0,
  failed: 1,
  usage: 2,
  keyNotFound: 3,
  compareFailed: 4,
  noLeader: 5,
  outcomeUnknown: 6,
  notAuthorised: 7,
  lockLost: 8,
  commandNotExecutable: 126,
  commandNotFound: 127
} as const
export type ExitStatus = typeof ExitStatus[keyof typeof ExitStatus]

/** The failure of a command, other than an error of the service. `status` is the exit status. */
export class CommandFailed extends Schema.TaggedError<CommandFailed>()("CommandFailed", {
  message: Schema.String,
  status: Schema.Literals([1, 2, 126, 127])
}) {}

/** A command that works in steps failed after some of them. The finished steps remain in effect. */
export class PartlyDone extends Schema.TaggedError<PartlyDone>()("PartlyDone", {
  /** A sentence that says what was done, and how to finish. */
  progress: Schema.String,
  /** The same for `--json`. */
  counts: Schema.Record(Schema.String, Schema.Int),
  /** The outcome of the steps before the failure. */
  earlier: Schema.Literals(["stored", "unknown", "no"]),
  failure: Schema.Defect()
}) {
  override get message() {
    const reason = this.failure instanceof Error ? this.failure.message : String(this.failure)
    return `${reason}. ${this.progress}`
  }
}

/** Output could not be written, for example to a full disk. The command itself may have taken effect. */
export class OutputFailed extends Schema.TaggedError<OutputFailed>()("OutputFailed", {
  stream: Schema.String,
  reason: Schema.String
}) {
  override get message() {
    return `cannot write to ${this.stream}: ${this.reason}. The output is incomplete, but any changes remain in effect`
  }
}

/** The command failed, and had no effect. */
export const failed = (message: string): CommandFailed => new CommandFailed({ message, status: ExitStatus.failed })

/** The command was called incorrectly, in a way that the parser cannot detect. */
export const misused = (message: string): CommandFailed => new CommandFailed({ message, status: ExitStatus.usage })

const byTag: Readonly<Record<string, ExitStatus>> = {
  KeyNotFound: ExitStatus.keyNotFound,
  CompareFailed: ExitStatus.compareFailed,
  NoLeader: ExitStatus.noLeader,
  OutcomeUnknown: ExitStatus.outcomeUnknown,
  Unauthorized: ExitStatus.notAuthorised,
  Forbidden: ExitStatus.notAuthorised,
  LockLost: ExitStatus.lockLost,
  InvalidRequest: ExitStatus.usage
}

/** The exit status for an error. If the command may have taken effect, it is 6 instead of 1. */
export const statusForError = (error: unknown): ExitStatus => {
  if (CliError.isCliError(error)) return ExitStatus.usage
  if (error instanceof CommandFailed) return error.status
  if (error instanceof PartlyDone) {
    const status = statusForError(error.failure)
    const mayBeStored = combineOutcomes("no", [error.earlier]) === "unknown"
    return status === ExitStatus.failed && mayBeStored ? ExitStatus.outcomeUnknown : status
  }
  if (typeof error !== "object" || error === null) return ExitStatus.failed
  if ("denied" in error && error.denied !== undefined) return ExitStatus.notAuthorised
  const tag = "_tag" in error && typeof error._tag === "string" ? byTag[error._tag] : undefined
  if (tag !== undefined) return tag
  return "applied" in error && error.applied === "unknown" ? ExitStatus.outcomeUnknown : ExitStatus.failed
}

/** The exit status for the end of the program. An interrupted command counts as failed. */
export const statusForExit = (exit: Exit.Exit<unknown, unknown>): ExitStatus =>
  Exit.isSuccess(exit) ? ExitStatus.done : statusForError(Cause.squash(exit.cause))

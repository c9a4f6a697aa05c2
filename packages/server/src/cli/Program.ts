/** The whole command line, and the code that runs it. */
import { isStorageFailed, version } from "@distkv/core"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Cause, Effect, Exit, Layer } from "effect"
import { CliConfig, CliError, CliOutput, Command, GlobalFlag } from "effect/cli"
import { benchCommand } from "./commands/BenchCommand.ts"
import { memberCommand, statusCommand, transferCommand, upgradeCommand } from "./commands/ClusterCommands.ts"
import { importCommand } from "./commands/ImportCommand.ts"
import { incrementCommand } from "./commands/IncrementCommand.ts"
import { indexesCommand } from "./commands/IndexesCommand.ts"
import { initCommand, keysCommand, secretCommand } from "./commands/KeyCommands.ts"
import { leaseCommand } from "./commands/LeaseCommands.ts"
import { electCommand, lockCommand } from "./commands/LockCommands.ts"
import { locksCommand } from "./commands/LocksCommand.ts"
import { demoCommand, startCommand } from "./commands/NodeCommands.ts"
import {
  backupCommand,
  defragCommand,
  recoverCommand,
  restoreCommand,
  verifyCommand
} from "./commands/OfflineCommands.ts"
import { redisCommand } from "./commands/RedisCommands.ts"
import { runCommand } from "./commands/RunCommand.ts"
import { compactCommand, deleteCommand, getCommand, listCommand, setCommand } from "./commands/StoreCommands.ts"
import { tokenCommand } from "./commands/TokenCommands.ts"
import { txnCommand } from "./commands/TxnCommand.ts"
import { watchCommand } from "./commands/WatchCommand.ts"
import { queuesCommand, workflowsCommand } from "./commands/WorkflowCommands.ts"
import { CompletionsFlag } from "./Completions.ts"
import { withDotEnv } from "./DotEnvVariables.ts"
import { ExitStatus, failed, statusForExit } from "./ExitStatus.ts"
import { failureJson, failureLine, wantsJson } from "./Failure.ts"
import { Json } from "./Flags.ts"
import { NoticeReporter } from "./Notices.ts"
import { checkOutput, noteLine } from "./Output.ts"
import { handleSignalsAsInit } from "./Signals.ts"
import { StandardStreams } from "./streams/OutputStream.ts"
import { makePresenter } from "./Usage.ts"

/** The root command with all its subcommands, in the groups and the order of its help. */
export const command = Command.make("distkv").pipe(
  Command.withDescription("A strongly consistent key-value store, replicated over SSH"),
  Command.withSubcommands([
    { group: "Run nodes", commands: [startCommand, runCommand, demoCommand] },
    {
      group: "Read and write keys",
      commands: [getCommand, setCommand, deleteCommand, listCommand, incrementCommand, txnCommand, watchCommand]
    },
    { group: "Use leases, locks and elections", commands: [leaseCommand, lockCommand, locksCommand, electCommand] },
    { group: "Manage jobs", commands: [workflowsCommand, queuesCommand] },
    { group: "Control access", commands: [secretCommand, initCommand, tokenCommand, keysCommand] },
    {
      group: "Operate a cluster",
      commands: [statusCommand, memberCommand, transferCommand, upgradeCommand, benchCommand]
    },
    {
      group: "Back up, move and maintain data",
      commands: [
        backupCommand,
        restoreCommand,
        recoverCommand,
        importCommand,
        redisCommand,
        verifyCommand,
        indexesCommand,
        compactCommand,
        defragCommand
      ]
    }
  ]),
  Command.withGlobalFlags([Json])
)

const services = (json: boolean) =>
  Layer.mergeAll(
    NodeServices.layer,
    CliOutput.layerPresenter(makePresenter(json)),
    // The program has no wizard, and only a node has a log level, so the other built-in flags are left out.
    CliConfig.layer({ builtIns: [GlobalFlag.Help, GlobalFlag.Version, CompletionsFlag] })
  )

/** True if the presenter has already printed the error. */
const isPrinted = (error: unknown): boolean => CliError.isCliError(error) && error._tag === "ShowHelp"

/** With `--json`, standard error has at most one object: the failure, or a notice. Either lists the notices. */
const reportAsJson = Effect.fnUntraced(function*(
  cause: Cause.Cause<unknown> | undefined,
  notices: ReadonlyArray<string>
): Effect.fn.Return<void> {
  if (cause === undefined && notices.length === 0) return
  const report = cause === undefined ? { code: "Notice", message: notices.join("; ") } : yield* failureJson(cause)
  yield* noteLine(JSON.stringify({ ...report, ...(notices.length > 0 && { notices }) }))
})

/** Runs the command line, reports a failure on standard error, and returns the exit status. */
export const run = Effect.fnUntraced(function*(args: ReadonlyArray<string>): Effect.fn.Return<ExitStatus> {
  const json = yield* wantsJson(args)
  const notices: Array<string> = []
  const collect = (text: string) => Effect.sync(() => void notices.push(text))
  const exit = yield* Command.runWith(command, { version })(args).pipe(
    // A node that cannot save its data while it closes can only report that as a defect, but it is no bug.
    Effect.catchDefect((defect) => isStorageFailed(defect) ? failed(defect.message) : Effect.die(defect)),
    Effect.andThen(checkOutput),
    withDotEnv(args),
    Effect.provide(services(json)),
    Effect.provideService(NoticeReporter, json ? collect : yield* NoticeReporter),
    Effect.exit
  )
  const cause = Exit.isFailure(exit) ? exit.cause : undefined
  if (cause !== undefined && (Cause.hasInterruptsOnly(cause) || isPrinted(Cause.squash(cause)))) {
    return statusForExit(exit)
  }
  if (json) yield* reportAsJson(cause, notices)
  else if (cause !== undefined) yield* noteLine(failureLine(cause))
  return statusForExit(exit)
})

/** Runs the command line and exits. */
export const runMain = (args: ReadonlyArray<string>): void => {
  handleSignalsAsInit()
  // Node makes a pipe non-blocking when it opens the stream. That must not happen while a command of `lock` shares it.
  StandardStreams.defaultValue()
  Effect.runFork(run(args)).addObserver((exit) => process.exit(Exit.isSuccess(exit) ? exit.value : ExitStatus.failed))
}

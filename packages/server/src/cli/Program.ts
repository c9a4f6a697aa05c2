/** The whole command line, and the code that runs it. */
import { version } from "@distkv/core"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Cause, Console, Effect, Exit, Layer } from "effect"
import { CliConfig, CliError, CliOutput, Command, GlobalFlag } from "effect/cli"
import { benchCommand } from "./commands/BenchCommand.ts"
import { memberCommand, statusCommand, transferCommand } from "./commands/ClusterCommands.ts"
import { initCommand, keysCommand } from "./commands/KeyCommands.ts"
import { leaseCommand } from "./commands/LeaseCommands.ts"
import { electCommand, lockCommand } from "./commands/LockCommands.ts"
import { demoCommand, startCommand } from "./commands/NodeCommands.ts"
import { backupCommand, recoverCommand, restoreCommand, verifyCommand } from "./commands/OfflineCommands.ts"
import { compactCommand, deleteCommand, getCommand, listCommand, setCommand } from "./commands/StoreCommands.ts"
import { tokenCommand } from "./commands/TokenCommands.ts"
import { txnCommand } from "./commands/TxnCommand.ts"
import { watchCommand } from "./commands/WatchCommand.ts"
import { CompletionsFlag } from "./Completions.ts"
import { ExitStatus, statusOfExit } from "./ExitStatus.ts"
import { failureJson, failureLine, usageJson, wantsJson } from "./Failure.ts"
import { Json } from "./Flags.ts"
import { endWithReaders } from "./Output.ts"

/** The root command with all its subcommands. */
export const command = Command.make("distkv").pipe(
  Command.withDescription("A strongly consistent key-value store, replicated over SSH"),
  Command.withSubcommands([
    demoCommand,
    initCommand,
    startCommand,
    statusCommand,
    getCommand,
    setCommand,
    deleteCommand,
    listCommand,
    txnCommand,
    watchCommand,
    compactCommand,
    leaseCommand,
    lockCommand,
    electCommand,
    tokenCommand,
    keysCommand,
    memberCommand,
    transferCommand,
    backupCommand,
    restoreCommand,
    verifyCommand,
    recoverCommand,
    benchCommand
  ]),
  Command.withGlobalFlags([Json])
)

/** An invalid call gets a short message on standard error instead of the whole help. */
const presenter = (json: boolean): CliOutput.Presenter => ({
  present: (event) => {
    if (event._tag === "Version") return Console.log(event.version)
    if (event._tag === "Help" && event.reason === "Requested") return CliOutput.defaultPresenter.present(event)
    const called = event.commandPath.join(" ")
    if (event._tag === "Help") {
      return Console.error(
        json
          ? JSON.stringify(usageJson(`a subcommand is missing; for a list, run ${called} --help`))
          : CliOutput.defaultFormatter({ colors: process.stderr.isTTY }).formatHelpDoc(event.helpDoc)
      )
    }
    const messages = event.errors.map((error) => error.message)
    return Console.error(
      json
        ? JSON.stringify(usageJson(messages.join("; ")))
        : [...messages.map((message) => `distkv: ${message}`), `For usage, run: ${called} --help`].join("\n")
    )
  }
})

const services = (json: boolean) =>
  Layer.mergeAll(
    NodeServices.layer,
    CliOutput.layerPresenter(presenter(json)),
    // The program has no wizard, and only a node has a log level, so the other built-in flags are left out.
    CliConfig.layer({ builtIns: [GlobalFlag.Help, GlobalFlag.Version, CompletionsFlag] })
  )

/** Tells whether the parser or the help has already printed the error. */
const isTold = (error: unknown): boolean => CliError.isCliError(error) && error._tag === "ShowHelp"

/** Runs the command line, reports a failure on standard error, and returns the exit status. */
export const run = Effect.fnUntraced(function*(args: ReadonlyArray<string>): Effect.fn.Return<ExitStatus> {
  const json = yield* wantsJson(args)
  const tell = (cause: Cause.Cause<unknown>) =>
    json
      ? Effect.flatMap(failureJson(cause), (failure) => Console.error(JSON.stringify(failure)))
      : Console.error(failureLine(cause))
  const exit = yield* Command.runWith(command, { version })(args).pipe(
    Effect.provide(services(json)),
    Effect.tapCause((cause) =>
      Cause.hasInterruptsOnly(cause) || isTold(Cause.squash(cause)) ? Effect.void : tell(cause)
    ),
    Effect.exit
  )
  return statusOfExit(exit)
})

/** Runs the command line and exits. */
export const runMain = (args: ReadonlyArray<string>): void => {
  endWithReaders()
  Effect.runFork(run(args)).addObserver((exit) => process.exit(Exit.isSuccess(exit) ? exit.value : ExitStatus.failed))
}

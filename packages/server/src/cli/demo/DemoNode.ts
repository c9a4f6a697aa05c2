/** A node of the demo: a child process that runs `distkv start`. */
import { Refusal } from "@distkv/core"
import { Deferred, Duration, Effect, Schema, type Scope } from "effect"
import { type ChildProcess, spawn } from "node:child_process"
import * as fs from "node:fs"
import { type CommandFailed, failed } from "../ExitStatus.ts"

const SettledLine = Schema.fromJsonString(
  Schema.Struct({
    raft: Schema.String,
    http: Schema.String,
    redis: Schema.String,
    nodeId: Schema.String,
    pid: Schema.Int,
    refused: Schema.optionalKey(Refusal)
  })
)

/** The line that a node prints once it serves, or once its cluster refuses it. */
type Settled = typeof SettledLine.Type

export interface DemoNode {
  readonly id: string
  readonly pid: number
  /** Fails if the process ends before that. */
  readonly settled: Effect.Effect<Settled, CommandFailed>
  /** The status or signal with which the process ended. */
  readonly ended: Effect.Effect<string>
  /** Closes the node gracefully, or by force if that takes too long. Does nothing if it has ended. */
  readonly stop: Effect.Effect<void>
}

export interface Launch {
  readonly id: string
  readonly logFile: string
  /** The arguments of `distkv start`. */
  readonly flags: ReadonlyArray<string>
}

const closingTime = Duration.seconds(15)

/** The environment without the settings of the demo itself, which are not meant for its nodes. */
const plainEnvironment = (): NodeJS.ProcessEnv =>
  Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^DISTKV_(?!SOURCES$)/.test(name)))

const lastLines = (file: string): string => {
  const lines = fs.readFileSync(file, "utf8").trimEnd().split("\n")
  return lines.slice(-5).map((line) => `  ${line}`).join("\n")
}

/**
 * The process has its own group, so that Ctrl-C reaches only the demo, which then stops the nodes. It also has a
 * message channel, which closes when the demo ends and so stops the node.
 */
const spawnNode = (launch: Launch): ChildProcess => {
  const log = fs.openSync(launch.logFile, "a", 0o600)
  // The launcher has set Node's options for processes that run nodes.
  const child = spawn(process.execPath, [...process.execArgv, process.argv[1]!, "start", "--json", ...launch.flags], {
    stdio: ["ignore", "pipe", log, "ipc"],
    detached: true,
    env: plainEnvironment()
  })
  fs.closeSync(log)
  return child
}

const stop = (child: ChildProcess, ended: Deferred.Deferred<string>): Effect.Effect<void> =>
  Effect.gen(function*() {
    child.kill("SIGTERM")
    yield* Deferred.await(ended).pipe(
      Effect.timeoutOrElse({
        duration: closingTime,
        orElse: () => Effect.andThen(Effect.sync(() => child.kill("SIGKILL")), Deferred.await(ended))
      })
    )
  })

const readSettled = (id: string, line: string): Effect.Effect<Settled, CommandFailed> =>
  Effect.mapError(Schema.decodeEffect(SettledLine)(line), () => failed(`unexpected output from ${id}: ${line}`))

/** Starts a node, and stops it when the scope closes. */
export const launchNode = Effect.fnUntraced(function*(
  launch: Launch
): Effect.fn.Return<DemoNode, CommandFailed, Scope.Scope> {
  const settled = yield* Deferred.make<Settled, CommandFailed>()
  const ended = yield* Deferred.make<string>()
  const child = yield* Effect.acquireRelease(
    Effect.try({
      try: () => spawnNode(launch),
      catch: (cause) => failed(`cannot start ${launch.id}: ${cause instanceof Error ? cause.message : String(cause)}`)
    }),
    (child) => stop(child, ended)
  )
  let output = ""
  child.stdout!.setEncoding("utf8").on("data", (chunk: string) => {
    output += chunk
    const end = output.indexOf("\n")
    if (end !== -1) Deferred.doneUnsafe(settled, readSettled(launch.id, output.slice(0, end)))
  })
  const end = (how: string) => {
    Deferred.doneUnsafe(
      settled,
      Effect.fail(failed(`${launch.id} ${how}; the end of ${launch.logFile}:\n${lastLines(launch.logFile)}`))
    )
    Deferred.doneUnsafe(ended, Effect.succeed(how))
  }
  child.once("error", (error) => end(`cannot run: ${error.message}`))
  child.once("exit", (code, signal) => end(signal === null ? `exited with status ${code}` : `was killed by ${signal}`))
  return {
    id: launch.id,
    pid: child.pid ?? 0,
    settled: Deferred.await(settled),
    ended: Deferred.await(ended),
    stop: stop(child, ended)
  }
})

/** Runs one node: creates its keys, builds its layers, joins a cluster, and waits for its end. */
import { checkSettings, DistKv, type SettingsInput, type Status, type StorageFailed } from "@distkv/core"
import { isOutdated, joinOneOf, KeepsVotes } from "@distkv/core/internal"
import { Keys, SshTransport } from "@distkv/transport-ssh"
import { Context, Duration, Effect, Layer } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { describeReady } from "../../assembly/ReadyAddresses.ts"
import { refuseIfHeld } from "../../assembly/refuseIfHeld.ts"
import { assembleServer } from "../../assembly/ServerAssembly.ts"
import * as TraceExport from "../../assembly/TraceExport.ts"
import { HttpListener } from "../../http/listener/HttpListener.ts"
import { StartedWith } from "../../http/serving/StartedWith.ts"
import { HttpServer } from "../../HttpServer.ts"
import { type ConfiguredOptions, dropIdleSettings, withServerDefaults } from "../../options/ConfiguredOptions.ts"
import { describeUnreadDotEnv } from "../../options/UnreadFiles.ts"
import { judgeVariables, logWarnings, reportFindings, unlessReadBy } from "../../options/VariableChecks.ts"
import { listVariables } from "../../options/Variables.ts"
import { mayBeOutdated, planServer, type ServerPlan, settingsOf } from "../../plan/ServerPlan.ts"
import { finishSettingAside, setDataAside } from "../../starting/Lives.ts"
import { keyExchangeSteps } from "../commands/KeyCommands.ts"
import { type CommandFailed, failed, misused } from "../ExitStatus.ts"
import { noteLine, printJson, printLine, styled } from "../Output.ts"
import { ignoreHangup, onHangup, untilStopped } from "../Signals.ts"
import { StandardStreams } from "../streams/OutputStream.ts"
import * as Logging from "./Logging.ts"
import { openLogOutput } from "./LogOutput.ts"
import { logStatusChanges } from "./logStatusChanges.ts"
import { clearReadyFile, writeReadyFile } from "./ReadyFile.ts"
import { type ClusterKind, printReplacementSteps } from "./ReplacementSteps.ts"

type StartFlags = ConfiguredOptions & { readonly json: boolean }

const poll = Duration.millis(20)

/** The pause between two attempts to join. */
const joinPause = Duration.millis(500)

/** This process has no write of its own in progress, so its failures leave no outcome unknown. */
const asFailure = (error: { readonly message: string }): CommandFailed => failed(error.message)

const inferKind = ({ peers, secret }: ConfiguredOptions): ClusterKind =>
  peers !== undefined ? "replicas" : secret === undefined ? "byHand" : "unknown"

/** Refuses settings that cannot work, a second start and a second cluster, before any file is changed. */
const check = Effect.fnUntraced(function*(
  flags: StartFlags,
  settings: SettingsInput
): Effect.fn.Return<void, CommandFailed> {
  yield* Effect.mapError(checkSettings(settings), (error) => misused(error.message))
  yield* Effect.mapError(refuseIfHeld(flags), asFailure)
  if (flags.bootstrap && !flags.process.bootstrapIfNew && fs.existsSync(path.join(flags.dataDir, "identity.json"))) {
    return yield* failed(
      `${flags.dataDir} already belongs to a node: start it without --bootstrap, which would create a second cluster`
    )
  }
})

/** A node that founds a cluster needs nobody's trust. The refusal of a later member says which key to add. */
const makeKeys = Effect.fnUntraced(
  function*({ bootstrap, dataDir, secret }: StartFlags): Effect.fn.Return<void, CommandFailed> {
    const { created, key } = yield* Effect.mapError(Keys.init(dataDir), asFailure)
    if (created && secret === undefined && !bootstrap) {
      for (const line of keyExchangeSteps(dataDir, key.line)) yield* noteLine(line)
    }
  }
)

/** Waits until the node is ready, or until the cluster permanently refuses it, and returns its status. */
const awaitSettled = Effect.gen(function*() {
  const kv = yield* DistKv
  while (true) {
    const status = yield* kv.status
    if (status.refused !== null) return status
    if (status.clusterId !== null && Object.values(status.ready).every(Boolean)) return status
    yield* Effect.sleep(poll)
  }
})

const printReady = (flags: StartFlags, status: Status, http: string): Effect.Effect<void> =>
  flags.json
    ? printJson({ ...describeReady(status, http), role: status.role, term: String(status.term) })
    : printLine(
      `${styled("green", "ready")}: node ${styled("bold", status.nodeId)} is ${status.role} in term ${status.term}` +
        `, raft ${status.address}, http ${http}${status.redis ? `, redis ${status.redis.url}` : ""}, pid ${process.pid}`
    )

/** Without `--json`, the log already reports the refusal. */
const printRefused = (flags: StartFlags, status: Status, http: string): Effect.Effect<void> =>
  flags.json ? printJson({ ...describeReady(status, http), refused: status.refused }) : Effect.void

const enterCluster = Effect.fnUntraced(function*(flags: StartFlags, join: ReadonlyArray<string> | null, http: string) {
  const kv = yield* DistKv
  if (join !== null) yield* Effect.mapError(joinOneOf(kv, join, joinPause), asFailure)
  const status = yield* Effect.mapError(awaitSettled, asFailure)
  yield* (status.refused === null ? printReady : printRefused)(flags, status, http)
})

const serve = Effect.fnUntraced(function*(flags: StartFlags, logged: Logging.LoggedNode) {
  const { json: _, ...given } = flags
  const { options: { process: { readyFile }, ...chosen }, warnings } = dropIdleSettings(withServerDefaults(given))
  if (chosen.expect !== undefined && ((chosen.peers ?? chosen.join) === undefined || chosen.secret === undefined)) {
    return yield* misused("--expect needs --peers, or --join and a secret")
  }
  // Without a secret, `enterCluster` joins instead of the node, since this process ends if it is refused.
  const join = chosen.secret === undefined ? chosen.join ?? null : null
  const options = join === null ? chosen : { ...chosen, join: [] }
  // A SIGHUP before the keys are loaded needs no action, as they are about to be read.
  yield* ignoreHangup
  const findings = judgeVariables(yield* listVariables, unlessReadBy("distkv start"))
  yield* Effect.mapError(reportFindings(findings), ({ message }) => misused(message))
  yield* logWarnings([...warnings, ...yield* describeUnreadDotEnv("distkv start", given)])
  if (readyFile !== undefined) yield* clearReadyFile(readyFile, flags.dataDir)
  yield* check(flags, settingsOf(options))
  const plan = yield* Effect.mapError(planServer(options), (error) => misused(error.message))
  yield* Effect.mapError(finishSettingAside(plan), asFailure)
  while (yield* runNode(flags, logged, plan, join)) yield* Effect.mapError(setDataAside(plan), asFailure)
}, Effect.scoped)

/** Returns true if the node has stopped because its data is to be set aside. */
const runNode = Effect.fnUntraced(function*(
  flags: StartFlags,
  logged: Logging.LoggedNode,
  plan: ServerPlan,
  join: ReadonlyArray<string> | null
) {
  yield* makeKeys(flags)
  const withReplacementSteps = <A, E extends { readonly message: string }, R>(effect: Effect.Effect<A, E, R>) =>
    effect.pipe(
      Effect.tapError((error) =>
        printReplacementSteps(error, flags.dataDir, flags.storage?.markFile, inferKind(flags))
      ),
      Effect.mapError(asFailure)
    )
  const context = yield* withReplacementSteps(
    Layer.build(
      Layer.provide(assembleServer(plan), [
        TraceExport.layerFor(flags.process),
        Layer.succeed(StartedWith, "flags"),
        Layer.succeed(KeepsVotes, true)
      ])
    )
  )
  const kv = Context.get(context, DistKv)
  logged.id = (yield* Effect.mapError(kv.status, asFailure)).nodeId
  const http = Context.get(context, HttpServer).url
  if (flags.process.readyFile !== undefined) {
    yield* writeReadyFile(flags.process.readyFile, describeReady(yield* Effect.mapError(kv.status, asFailure), http))
  }
  yield* onHangup(Context.get(context, SshTransport).reload)
  yield* onHangup(Context.get(context, HttpListener).reload)
  // Once the node is closed, `stopped` has the reason.
  const loggingChanges = Effect.catchTag(logStatusChanges, "Shutdown", () => Effect.never)
  const work = Effect.all([enterCluster(flags, join, http), loggingChanges], { concurrency: "unbounded" })
  const stopped = Effect.catchIf(
    Effect.as(kv.stopped, false),
    (error: StorageFailed) => mayBeOutdated(plan) && isOutdated(error),
    () => Effect.succeed(true)
  )
  return yield* Effect.raceFirst(Effect.as(Effect.provideContext(work, context), false), withReplacementSteps(stopped))
}, Effect.scoped)

/** Runs a node until it gets a stop signal, is permanently refused, or its storage fails. */
export const start = (options: ConfiguredOptions, json: boolean) => {
  const node: Logging.LoggedNode = { id: options.settings?.nodeId ?? undefined }
  return StandardStreams.use(({ stderr }) => {
    const output = stderr.sink.descriptor === undefined ? undefined : openLogOutput(false)
    const log = Logging.layerFor(options.process, node, output)
    return Effect.provide(untilStopped(serve({ ...options, json }, node)), log)
  })
}

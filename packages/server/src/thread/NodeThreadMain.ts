/** The entry point of a node's thread. It runs the node until the service closes it. */
import { Discovery, DistKv, type LeaseId, type StartError } from "@distkv/core"
import { accessOf, findNodeCalls } from "@distkv/core/internal"
import { returnJobs } from "@distkv/jobs/internal"
import { awaitCommits, Disk, realDisk } from "@distkv/storage-lmdb/internal"
import { Context, Effect, Exit, Layer, Logger, References, Scope, Tracer } from "effect"
import { receiveMessageOnPort, workerData } from "node:worker_threads"
import { nodeHere, serverHere } from "../assembly/InThisThread.ts"
import type { NodeServices } from "../assembly/NodeAssembly.ts"
import { httpListenerKey, httpServerKey, transportKey } from "../assembly/ServiceKeys.ts"
import { serveTrusted } from "../frames/serveTrusted.ts"
import { claimThread } from "../options/OwnThread.ts"
import type { NodePlan, ServerPlan } from "../plan/ServerPlan.ts"
import { serveAccess } from "./AccessCalls.ts"
import { askForKeys, keepKeysFresh, withGiveKeys } from "./BucketKeys.ts"
import { markActive, markInactive, park, passGate, shutGate } from "./CommitGate.ts"
import { type PackedFailure, packFailure } from "./Failures.ts"
import { LastAnswers } from "./LastAnswers.ts"
import type { Request, ToNode, ToService, WorkerData } from "./Messages.ts"
import { unpack } from "./Options.ts"
import { PortChannel } from "./PortChannel.ts"
import { Reporter } from "./Reporter.ts"
import { Requests } from "./Requests.ts"
import { serveStats } from "./Stats.ts"

/** An exit within this time of a stop signal is an orderly stop. Workers go on after the same time. */
const signalLastsMs = 60_000
/** The longest time for returning jobs at the exit. The rest of the process's wait is for the vote and the seal. */
const returnJobsMs = 4000

claimThread()

const data = workerData as WorkerData
const given = unpack(data.plan) as NodePlan | ServerPlan
const post = (message: ToService): void => data.port.postMessage(message)
const channel = new PortChannel(data.port)
const reporter = new Reporter(data.port)
/** The node's services, once it has started. */
let services = Context.empty()
let answerAccess: ReturnType<typeof serveAccess> | undefined
let signalledAt = -Infinity

const serve = (request: Request): Effect.Effect<unknown> | undefined => {
  if (request.name === "access") return answerAccess?.(request.call)
  const { name } = request
  if (name === "drain") return Context.getOrUndefined(services, httpServerKey)?.drain
  if (name === "expectClose") {
    signalledAt = performance.now()
    const kv = Context.getOrUndefined(services, DistKv)
    return kv && findNodeCalls(kv)?.expectClose
  }
  if (name === "reloadKeys") return Context.getOrUndefined(services, transportKey)?.reload
  return Context.getOrUndefined(services, httpListenerKey)?.reload
}

const requests: Requests = new Requests(post, (request) => run(serve(request) ?? Effect.void))
const answers = new LastAnswers(requests)

const plan: typeof given = data.asksForKeys ? withGiveKeys(given, askForKeys(answers)) : given

const discovery = Discovery.of({
  resolve: (peer) => answers.ask({ name: "resolve", peer }) as ReturnType<Discovery["Service"]["resolve"]>
})

const context: Context.Context<never> = Context.mergeAll(
  Context.make(Disk, { ...realDisk, commit: (commit) => passGate(data.gate, () => realDisk.commit(commit)) }),
  Context.make(Logger.CurrentLoggers, new Set([reporter.logger])),
  Context.make(References.MinimumLogLevel, data.minimumLogLevel),
  data.isTracing ? Context.make(Tracer.Tracer, reporter.tracer) : Context.empty(),
  data.hasDiscovery ? Context.make(Discovery, discovery) : Context.empty()
)
const run = Effect.runForkWith(context)

const findFailure = (exit: Exit.Exit<unknown, unknown>): PackedFailure | undefined =>
  Exit.isFailure(exit) ? packFailure(exit.cause) : undefined

const runNode = Effect.scoped(Effect.gen(function*() {
  if (data.asksForKeys) yield* Effect.forkScoped(keepKeysFresh(answers))
  // This scope closes after the node, so that the calls in progress get their answers.
  const serving = yield* Scope.fork(yield* Effect.scope)
  const layer: Layer.Layer<NodeServices, StartError> = "http" in given ? serverHere(plan as ServerPlan) : nodeHere(plan)
  const built = services = yield* Layer.build(layer)
  const kv = Context.get(built, DistKv)
  yield* Scope.provide(serveTrusted(kv, channel), serving)
  serveStats(data.stats, Context.get(built, transportKey).stats)
  const http = Context.getOrUndefined(built, httpServerKey)
  const { hasPassword, known, leastTtlMs, maxValueBytes } = accessOf(kv)!
  const sendTokens = (): void => post({ _tag: "Tokens", tokens: known.all() })
  known.onChange(sendTokens)
  sendTokens()
  answerAccess = serveAccess(kv)
  const address = http && { host: http.host, port: http.port, url: http.url }
  const { nodeId } = findNodeCalls(kv)!.summary()
  post({ _tag: "Started", node: { nodeId, limits: { hasPassword, leastTtlMs, maxValueBytes }, http: address } })
  post({ _tag: "Stopped", failure: findFailure(yield* Effect.exit(kv.stopped)) })
  return yield* Effect.never
}))

process.once("uncaughtException", (error) => void shutGate(data.gate).then(() => Promise.reject(error)))

process.once("exit", () => markInactive(data.gate))

const parkAfterCommits = async (): Promise<void> => {
  await shutGate(data.gate)
  // A commit thread may be starting.
  awaitCommits()
  park(data.gate)
}

// Before the start, the only possible messages are `Close`, `Exit` and `Park`.
const isWanted = receiveMessageOnPort(data.port) === undefined
if (isWanted && !markActive(data.gate)) park(data.gate)
const node = run(isWanted ? runNode : Effect.void)
node.addObserver((exit) => post({ _tag: "Closed", failure: findFailure(exit) }))

const closeForExit = (leases: ReadonlyArray<LeaseId>): void => {
  const isOrderly = performance.now() - signalledAt < signalLastsMs
  const kv = Context.getOrUndefined(services, DistKv)
  answers.exiting.openUnsafe()
  if (kv === undefined) return node.interruptUnsafe()
  Effect.forEach(leases, (lease) => returnJobs(kv, lease, isOrderly), { concurrency: "unbounded" }).pipe(
    Effect.timeoutOrElse({ duration: returnJobsMs, orElse: () => Effect.fail({ message: "no leader has answered" }) }),
    Effect.catch(({ message }) => Effect.logWarning(`any running jobs return only after their leaseTtl: ${message}`)),
    run
  ).addObserver(() => node.interruptUnsafe())
}

data.port.on("message", (message: Uint8Array | ToNode) => {
  if (ArrayBuffer.isView(message)) channel.receive(message)
  else if (message._tag === "Close") node.interruptUnsafe()
  else if (message._tag === "Exit") closeForExit(message.leases)
  else if (message._tag === "Park") void parkAfterCommits()
  else if (message._tag === "ReportsTaken") reporter.taken()
  else requests.receive(message)
})

/** Starts a service, and makes its twin. */
import {
  awaitReady,
  capture,
  defaultTimeoutMs,
  DistKv as ServiceKey,
  findUnknownName,
  LockHolder,
  readMillis,
  refuseUnknownOptions,
  storeCalls
} from "@distkv/core/internal/contract"
import { Clock, Context, Effect, type Exit, identity, type Scope } from "effect"
import { type Surroundings, surroundingsKey } from "../adapters/Surroundings.ts"
import type { CloseOptions, DistKv } from "../api/DistKv.ts"
import type { Listen, NodeOptions, SshOptions } from "../api/Options.ts"
import type { StartOptions } from "../api/StartOptions.ts"
import { makeClusterCalls } from "../calls/ClusterCalls.ts"
import { makeCollectionCall } from "../calls/CollectionCalls.ts"
import { makeCronCall } from "../calls/CronCalls.ts"
import { makeReads, makeWrites } from "../calls/KeyCalls.ts"
import { makeLeaseCalls } from "../calls/LeaseCalls.ts"
import { makeLiveCalls } from "../calls/LiveCalls.ts"
import { makeElectionCalls, makeLockCalls } from "../calls/LockCalls.ts"
import { makeMonitoringCalls } from "../calls/MonitoringCalls.ts"
import { makeQueueCall } from "../calls/QueueCalls.ts"
import type { Direct, Service } from "../calls/Service.ts"
import { outsideOfRun, withSlipChecks } from "../calls/SlipChecks.ts"
import { makeTransactionCall } from "../calls/TransactionCalls.ts"
import { closedMeanwhile, type Failure, invalid, toError, unwrap, unwrapClose } from "../running/Failures.ts"
import { keepAlive, storeClock } from "../running/KeepAlive.ts"
import { Runner } from "../running/Runner.ts"
import { splitSignal } from "../running/Signals.ts"
import { Task } from "../running/Task.ts"
import type { StoreName } from "../running/WorkerGroup.ts"
import type { Skipper } from "../time/Skipper.ts"
import type { CallSpans } from "../tracing/CallSpans.ts"
import { makeLogContext } from "./Logs.ts"
import { shutdown, type Store } from "./Shutdown.ts"

export interface Started {
  readonly kv: Service
  readonly direct: Direct | null
  readonly url: string | null
  readonly redisUrl?: string | undefined
  /** Absent if the store can have no other handle. */
  readonly storeName?: StoreName
  readonly isInThread?: boolean
  /** True if the node has the option `ephemeral`. */
  readonly isEphemeral?: boolean
}

export type Build = Effect.Effect<Started, Failure, Scope.Scope>

/** The name of each option of a type. */
export type Names<Options> = Readonly<Record<keyof Options, true>>

export const startNames: Names<StartOptions> = {
  signal: true,
  awaitReady: true,
  timeout: true,
  signals: true,
  shutdownTimeout: true,
  holder: true,
  log: true,
  logLevel: true,
  tracer: true
}

/** A copy of the options, except for the tracer, which works only as itself. */
export const captureOptions = <Options extends StartOptions>(given: Options): Options => {
  const options = capture(given)
  return (options as Options | undefined)?.tracer === undefined ? options : { ...options, tracer: given.tracer }
}

export const omitStartOptions = <Options extends StartOptions>(options: Options): Omit<Options, keyof StartOptions> =>
  Object.fromEntries(Object.entries(options).filter(([name]) => !(name in startNames))) as Options

/** A misspelt option must not be ignored: without its `peers`, a replica would found a cluster of its own. */
export const checkNames = (call: string, options: unknown, names: object): void => {
  if (typeof options !== "object" || options === null) throw toError(invalid(`${call} needs an object of options`))
  const unknown = findUnknownName(options, new Set(Object.keys(names)))
  if (unknown !== undefined) throw toError(invalid(`${call} has no option ${JSON.stringify(unknown)}`))
}

const listenNames: Names<Listen> = { host: true, port: true }
const sshNames: Names<SshOptions> = { keyFile: true, agent: true, hostKeys: true, knownHostsFile: true }

/** The server looks at the other nested options. */
const checkNested = (options: object): Effect.Effect<void, Failure> =>
  Effect.forEach(
    Object.entries({ raft: listenNames, http: listenNames, ssh: sshNames }),
    ([name, known]) => refuseUnknownOptions(name, Reflect.get(options, name), known),
    { discard: true }
  )

const readWait = (name: string, duration: NonNullable<CloseOptions["timeout"]>): number => {
  const ms = readMillis(name, duration)
  if (typeof ms !== "number") throw toError(ms)
  if (ms < 0) throw toError(invalid(`${name} must be a duration of 0 or more`))
  return ms
}

const readCloseTimeout = (options: CloseOptions = {}): number => {
  checkNames("close", options, { timeout: true } satisfies Names<CloseOptions>)
  return readWait("timeout", options.timeout ?? defaultTimeoutMs)
}

export const readShutdownTimeout = ({ shutdownTimeout, signals = true }: StartOptions): number | undefined => {
  if (typeof signals !== "boolean") throw toError(invalid("signals must be true or false"))
  if (shutdownTimeout === undefined) return undefined
  if (signals) return readWait("shutdownTimeout", shutdownTimeout)
  throw toError(invalid("shutdownTimeout has no effect with signals: false; give the worker's close a timeout instead"))
}

/** True for the only voter of an ephemeral cluster. A node that cannot answer cannot save the data either. */
const checkLastHolder = (started: Started | undefined): Effect.Effect<boolean> =>
  started?.isEphemeral !== true ? Effect.succeed(false) : Effect.matchCause(started.kv.status, {
    onFailure: () => false,
    onSuccess: ({ members, nodeId }) => members.every(({ id, standing }) => (standing === "voter") === (id === nodeId))
  })

/** The type of other stores lacks the call, so only JavaScript gets here. */
const refuseToSkip = async (): Promise<never> => {
  throw toError(invalid("advanceTime needs a store from open({ memory: true }): all others run in real time"))
}

export const makeTwin = ({ direct, kv, url }: Started, runner: Runner, service: Task): DistKv => {
  let closed: Promise<Exit.Exit<void>> | undefined
  const close = async (options?: CloseOptions): Promise<void> => {
    const timeoutMs = readCloseTimeout(options)
    // Closing begins after the assignment, because it aborts signals whose listeners may call `close` again.
    unwrapClose(await (closed ??= keepAlive(Promise.resolve().then(() => runner.close(service, timeoutMs)))))
  }
  return withSlipChecks<DistKv>(kv, storeCalls, {
    ...makeReads(kv, runner, direct),
    ...makeWrites(kv, runner, direct),
    ...makeLeaseCalls(kv, runner),
    ...makeLockCalls(kv, runner),
    ...makeElectionCalls(kv, runner),
    ...makeLiveCalls(kv, runner),
    ...makeClusterCalls(kv, runner),
    ...makeMonitoringCalls(kv, runner),
    collection: makeCollectionCall(kv, runner),
    transaction: makeTransactionCall(kv, runner),
    outsideTransaction: outsideOfRun,
    queue: makeQueueCall(kv, runner),
    cron: makeCronCall(kv, runner),
    url,
    close,
    [Symbol.asyncDispose]: () => close()
  })
}

const loadSpans = async (
  tracer: NonNullable<StartOptions["tracer"]>,
  context: Context.Context<never>
): Promise<CallSpans> => {
  if (typeof (tracer as Partial<typeof tracer> | null)?.startSpan !== "function") {
    throw toError(invalid('tracer must be an OpenTelemetry tracer, such as trace.getTracer("distkv")'))
  }
  return new (await import("../tracing/CallSpans.ts")).CallSpans(tracer, context)
}

const makeRunner = (
  context: Context.Context<never>,
  spans: CallSpans | undefined,
  skipper: Skipper | undefined
): Runner => {
  const adapt = spans?.adapt ?? identity
  const forCalls = skipper === undefined ? context : Context.add(context, Clock.Clock, skipper.callClock)
  return new Runner(adapt(Effect.runForkWith(context)), adapt(Effect.runForkWith(forCalls)))
}

export const makeSurroundings = (context: Context.Context<never>, runner: Runner): Surroundings => {
  const clock = Context.get(context, Clock.Clock)
  return {
    now: () => clock.currentTimeMillisUnsafe(),
    sleep: (ms) => Effect.runPromiseWith(context)(Effect.sleep(ms)),
    awaitNextTurn: () => new Promise((resolve) => void setImmediate(resolve)),
    warn: (message) => void Effect.runForkWith(context)(Effect.logWarning(message)),
    delayClose: (work) => runner.delayClose(work)
  }
}

/** If the start fails or is aborted, everything that it has opened is closed before it rejects. */
export const start = async (
  options: StartOptions,
  waitsByDefault: boolean,
  build: Build,
  skipper?: Skipper,
  isOnDisk: boolean = false
): Promise<DistKv> => {
  const { awaitReady: waits = waitsByDefault, holder, timeout, tracer } = options
  if (typeof waits !== "boolean") throw toError(invalid("awaitReady must be true or false"))
  if (!waits && timeout !== undefined) {
    throw toError(invalid("timeout limits the wait for the store, and needs awaitReady: true; calls have their own"))
  }
  const timeoutMs = readShutdownTimeout(options)
  const logs = Context.add(makeLogContext(options), Clock.Clock, storeClock)
  if (holder !== undefined) checkNames("holder", holder, { host: true, pid: true } satisfies Names<LockHolder>)
  const named = holder === undefined ? logs : Context.add(logs, LockHolder, holder)
  const timed = skipper === undefined ? named : Context.merge(named, skipper.context)
  const spans = tracer === undefined ? undefined : await loadSpans(tracer, timed)
  const context = spans?.context ?? timed
  const runner = makeRunner(context, spans, skipper)
  const service = new Task(Effect.runForkWith(context), splitSignal({ signal: options.signal })[0])
  const opened: { started?: Started; twin?: DistKv } = {}
  const store: Store = {
    workers: runner.workers,
    timeoutMs,
    fork: Effect.runForkWith(logs),
    isLastHolder: Effect.suspend(() => checkLastHolder(opened.started)),
    closesAtExit: () => opened.started?.isInThread === true && runner.isIdle,
    close: () => opened.twin?.close() ?? service.stop(closedMeanwhile)
  }
  // A store that ignores signals keeps the process alive, also when another store has got one.
  void (options.signals === false ? keepAlive(service.ended) : service.ended.then(shutdown.add(store, isOnDisk)))
  const ready = ({ kv }: Started) =>
    waits ? Effect.provideService(awaitReady({ timeout }), ServiceKey, kv) : Effect.void
  const started: Started = unwrap(
    await service.acquire(Effect.tap(Effect.andThen(checkNested(options), build), ready))
  )
  // A span needs the fiber that direct calls do without.
  const twin = spans?.wrap(makeTwin({ ...started, direct: null }, runner, service)) ??
    makeTwin(started, runner, service)
  // The URL is not enumerable, so that a store that is logged does not show its password.
  if (started.redisUrl !== undefined) Object.defineProperty(twin, "redisUrl", { value: started.redisUrl })
  Object.assign(opened, { started, twin })
  runner.workers.storeName = started.storeName
  Object.defineProperty(twin, surroundingsKey, { value: makeSurroundings(timed, runner) })
  return skipper === undefined
    ? Object.defineProperty(twin, "advanceTime", { value: refuseToSkip })
    : Object.assign(twin, { advanceTime: skipper.makeCall(started.kv, runner) })
}

/** Like `start`, for a store that listens for signals at once. Its node may have a vote before it is ready. */
export const startOnDisk = (options: NodeOptions, build: Build): Promise<DistKv> =>
  start(options, true, build, undefined, true)

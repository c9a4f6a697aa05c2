/** Starts a service, and makes its twin. */
import {
  awaitReady,
  defaultTimeoutMs,
  DistKv as ServiceKey,
  findUnknownName,
  LockHolder,
  readMillis,
  warnOfUnknownOptions
} from "@distkv/core/internal/contract"
import { Context, Effect, type Exit, type Scope } from "effect"
import type { CloseOptions, DistKv } from "../api/DistKv.ts"
import type { Listen, SshOptions, StartOptions } from "../api/Options.ts"
import { makeClusterCalls } from "../calls/ClusterCalls.ts"
import { makeCollectionCall } from "../calls/CollectionCalls.ts"
import { makeReads, makeWrites } from "../calls/KeyCalls.ts"
import { makeLeaseCalls } from "../calls/LeaseCalls.ts"
import { makeLiveCalls } from "../calls/LiveCalls.ts"
import { makeElectionCalls, makeLockCalls } from "../calls/LockCalls.ts"
import type { Direct, Service } from "../calls/Service.ts"
import { type Failure, invalid, toError, unwrap } from "../running/Failures.ts"
import { Runner } from "../running/Runner.ts"
import { splitSignal } from "../running/Signals.ts"
import { Task } from "../running/Task.ts"
import { makeLogContext } from "./Logs.ts"

export interface Started {
  readonly kv: Service
  readonly direct: Direct | null
  readonly url: string | null
}

export type Build = Effect.Effect<Started, Failure, Scope.Scope>

/** The name of each option of a type. */
export type Names<Options> = Readonly<Record<keyof Options, true>>

export const startNames: Names<StartOptions> = {
  signal: true,
  awaitReady: true,
  timeout: true,
  holder: true,
  log: true,
  logLevel: true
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
const warnOfNested = (options: object): Effect.Effect<void> =>
  Effect.forEach(
    Object.entries({ raft: listenNames, http: listenNames, ssh: sshNames }),
    ([name, known]) => warnOfUnknownOptions(name, Reflect.get(options, name), known),
    { discard: true }
  )

const readCloseTimeout = (options: CloseOptions = {}): number => {
  checkNames("close", options, { timeout: true } satisfies Names<CloseOptions>)
  const ms = readMillis("timeout", options.timeout ?? defaultTimeoutMs)
  if (typeof ms !== "number") throw toError(ms)
  if (ms < 0) throw toError(invalid("timeout must be a duration of 0 or more"))
  return ms
}

const makeTwin = ({ direct, kv, url }: Started, runner: Runner, service: Task): DistKv => {
  let closed: Promise<Exit.Exit<void>> | undefined
  const close = async (options?: CloseOptions): Promise<void> => {
    const timeoutMs = readCloseTimeout(options)
    // Closing begins after the assignment, because it aborts signals whose listeners may call `close` again.
    unwrap(await (closed ??= Promise.resolve().then(() => runner.close(service, timeoutMs))))
  }
  return {
    ...makeReads(kv, runner, direct),
    ...makeWrites(kv, runner, direct),
    ...makeLeaseCalls(kv, runner),
    ...makeLockCalls(kv, runner),
    ...makeElectionCalls(kv, runner),
    ...makeLiveCalls(kv, runner),
    ...makeClusterCalls(kv, runner),
    collection: makeCollectionCall(kv, runner),
    url,
    close,
    [Symbol.asyncDispose]: () => close()
  }
}

/** If the start fails or is aborted, everything that it has opened is closed before it rejects. */
export const start = async (options: StartOptions, waitsByDefault: boolean, build: Build): Promise<DistKv> => {
  const { awaitReady: waits = waitsByDefault, holder, timeout } = options
  if (typeof waits !== "boolean") throw toError(invalid("awaitReady must be true or false"))
  if (!waits && timeout !== undefined) {
    throw toError(invalid("timeout limits the wait for the store, and needs awaitReady: true; calls have their own"))
  }
  const logs = makeLogContext(options)
  if (holder !== undefined) checkNames("holder", holder, { host: true, pid: true } satisfies Names<LockHolder>)
  const runner = new Runner(holder === undefined ? logs : Context.add(logs, LockHolder, holder))
  const service = new Task(runner.fork, splitSignal(options)[0])
  const ready = ({ kv }: Started) =>
    waits ? Effect.provideService(awaitReady({ timeout }), ServiceKey, kv) : Effect.void
  return makeTwin(
    unwrap(await service.acquire(Effect.tap(Effect.andThen(warnOfNested(options), build), ready))),
    runner,
    service
  )
}

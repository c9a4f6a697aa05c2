/** Adds Redis' protocol to a node. This module is loaded only with the option `redis`. */
import { defaultLimits, DistKv, InvalidRequest, type StartError } from "@distkv/core"
import {
  accessOf,
  backendFor,
  findNodeCalls,
  followUnshed,
  MemberLanes,
  ReadRedisStatus,
  type RedisStatus
} from "@distkv/core/internal"
import { findContainerMemory } from "@distkv/files/internal"
import {
  budgetFor,
  Channels,
  largestDefaultBytes,
  makeRunnerThread,
  parseEventClasses,
  serveSocket,
  startReplica
} from "@distkv/redis/internal"
import { Context, Duration, Effect, Layer } from "effect"
import { totalmem } from "node:os"
import { type GateOptions, openGate } from "../access/Gate.ts"
import { offerRedisDetails } from "../access/NodeDetails.ts"
import { resolveGivenMemory } from "../options/ContainerMemory.ts"
import { selectExecArgv } from "../options/ExecArgv.ts"
import type { LocalOptions } from "../options/LocalOptions.ts"
import type { ServerOptions } from "../options/ServerConfig.ts"
import { returnFreeMemory } from "./FreeMemory.ts"
import { serveWhileLeaving } from "./RedisClosing.ts"
import { listenForRedis } from "./RedisListener.ts"
import { openLogins } from "./RedisLogin.ts"
import { planRedis } from "./RedisPlan.ts"

const KiB = 1024
const largestPieceBytes = 512 * KiB
const leastValueBytes = 16 * KiB
const leastLogBytes = 8192 * KiB

/** Redis closes before the node, which it needs to hand the key space over. */
export const withRedis = <Services>(
  node: Layer.Layer<Services | DistKv, StartError>,
  options: Omit<ServerOptions, "dataDir">,
  { isCommandStopping, operatorToken, redisPassword, shutdownMs }:
    & Partial<LocalOptions>
    & Pick<GateOptions, "operatorToken"> = {}
): Layer.Layer<Services | DistKv, StartError> =>
  Layer.effectContext(Effect.gen(function*() {
    const plan = yield* planRedis(options)
    if (plan === null) return yield* Layer.build(node)
    const { maxMemory, policy } = plan
    const container = findContainerMemory(yield* resolveGivenMemory(options))
    const budget = budgetFor(container.limitBytes)
    const { insecureHttp, insecureRedis = false, rateLimit, settings, tls } = options
    const pieceBytes = Math.min(largestPieceBytes, settings?.limits?.valueBytes ?? defaultLimits.valueBytes)
    if (pieceBytes < leastValueBytes) {
      return yield* new InvalidRequest({ message: `redis needs a limits.valueBytes of at least ${leastValueBytes}` })
    }
    const { host, serve, url } = yield* listenForRedis(plan, insecureRedis ? undefined : tls)
    const timeLimitMs = Duration.toMillis(plan.scriptTimeout)
    const eventClasses = parseEventClasses(plan.notifyKeyspaceEvents ?? "")!
    const engine = { maxMemory: maxMemory ?? largestDefaultBytes, policy, eventClasses, budget, timeLimitMs }
    const run = yield* makeRunnerThread(engine, container, selectExecArgv(process.execArgv))
    const startThread = Effect.andThen(run("reset"), run("readCapacity"))
    const capacity = yield* Effect.mapError(startThread, ({ message }) => new InvalidRequest({ message }))
    yield* Effect.forkScoped(returnFreeMemory(container))

    const channels = new Channels()
    let readStatus = (): RedisStatus | undefined => undefined
    const services = yield* Layer.build(node).pipe(
      Effect.provideService(MemberLanes, channels.takeLane),
      Effect.provideService(ReadRedisStatus, () => readStatus())
    )
    const kv = Context.get(services, DistKv)
    accessOf(kv)!.hasPassword = plan.password !== undefined
    const fork = Effect.runForkWith(yield* Effect.context())
    const backend = backendFor(kv, fork)
    const findBackend = followUnshed(kv, fork)
    const insecure = insecureRedis || insecureHttp
    const trustLoopback = options.trustLoopback === true && plan.password === undefined
    const gate = yield* openGate(backend, host, { insecure, operatorToken, rateLimit, trustLoopback })
    const logInFor = yield* openLogins(gate, redisPassword, plan.password)
    const stop = {
      expectsClose: () => findNodeCalls(kv)?.expectsClose?.() === true,
      confirmClose: () => findNodeCalls(kv)?.confirmClose?.(),
      runsCommand: isCommandStopping !== undefined,
      isStopCertain: () => isCommandStopping?.() === true,
      timeoutMs: shutdownMs,
      isEphemeral: (settings?.ephemeral ?? options.ephemeral) === true
    }
    const outageTimeoutMs = Duration.toMillis(plan.outageTimeout)
    const findInstantReads = () => findNodeCalls(kv)?.instantReads
    const findHistorySpace = () => findNodeCalls(kv)?.historySpace
    const ofNode = { findBackend, findHistorySpace, findInstantReads, readLevel: () => findNodeCalls(kv)!.readLevel() }
    const memory = { budget, capacity, maxMemory, machineBytes: totalmem() }
    const parts = { ...memory, ...ofNode, channels, run, wallMs: () => Date.now() }
    const forClients = { stop, outageTimeoutMs, closeSubscribers: plan.closeSubscribers }
    const replica = yield* startReplica({ ...parts, ...forClients, pieceBytes, leastLogBytes }).pipe(
      Effect.provideService(DistKv, kv),
      Effect.withTracerEnabled(false),
      Effect.orDie
    )
    readStatus = () => ({ url, ...replica.readStatus() })
    yield* offerRedisDetails(url, replica.readDetails)
    yield* serve((socket) => serveSocket(replica, socket, logInFor(socket)))
    yield* Effect.addFinalizer(() => serveWhileLeaving(kv, replica, redisPassword !== undefined))
    yield* Effect.logInfo(`serving Redis' protocol at ${url}`)
    return services
  }))

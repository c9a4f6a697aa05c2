/** Simulated nodes that serve Redis with the production code, and clients for them. */
import { type ClusterId, DistKv, NoLeader, ownFeatures, StorageFull, type Txn, type WriteOptions } from "@distkv/core"
import { type Backend, backendFor, findNodeCalls, inFiber, type Run } from "@distkv/core/internal"
import { SimCluster, type SimClusterOptions } from "@distkv/simulator"
import { Clock, Effect, Layer, Logger, type Scope } from "effect"
import type { Connection } from "../../src/connections/Connection.ts"
import type { StopOptions } from "../../src/connections/DrainingPeers.ts"
import type { LogIn } from "../../src/connections/Login.ts"
import { type CallRunner, RunnerFailed } from "../../src/execution/CallRunner.ts"
import { type MemoryGauge, Runner } from "../../src/execution/Runner.ts"
import { Channels } from "../../src/forwarding/Channels.ts"
import type { Request } from "../../src/protocol/Bytes.ts"
import { largestBudget, type MemoryBudget } from "../../src/protocol/MemoryBudget.ts"
import { encodeReply, type Reply } from "../../src/protocol/Reply.ts"
import { parseReply } from "../../src/protocol/ReplyParser.ts"
import { type RedisReplica, startReplica } from "../../src/RedisReplica.ts"
import type { JournalSizes } from "../../src/replication/Parts.ts"
import type { EvictionPolicy } from "../../src/state/EngineOptions.ts"
import { callThroughMailbox } from "./callThroughMailbox.ts"
import { ChannelWatch } from "./ChannelWatch.ts"
import { type Host, SimLanes } from "./SimLanes.ts"

export interface RedisClusterOptions extends SimClusterOptions, Partial<JournalSizes> {
  /** The nodes that lack the option `redis`. */
  readonly without?: ReadonlyArray<string>
  readonly stop?: Partial<StopOptions>
  readonly outageTimeoutMs?: number
  readonly closeSubscribers?: boolean
  readonly budget?: MemoryBudget
  readonly maxMemory?: number
  readonly policy?: EvictionPolicy
  /** The real memory of a node, at each of its starts. Default: it never runs short. */
  readonly gauge?: (id: string) => MemoryGauge
}

/** A cluster that can still be rolled back to 0.9.0, so its journal keeps no messages. */
export const unfinishedUpgrade: RedisClusterOptions = { stored: { features: ownFeatures, level: 5 } }

/** Replies as plain data. A status begins with `+`, and an error with `-`. */
export type Plain = string | number | null | ReadonlyArray<Plain>

const toPlain = (reply: Reply): Plain => {
  if (reply === null || typeof reply !== "object") return reply as Plain
  if (Array.isArray(reply)) return reply.map(toPlain)
  if ("items" in reply) return reply.items.map(toPlain)
  return reply.kind === "error" ? `-${reply.message}` : "text" in reply ? `+${reply.text}` : null
}

export const permit = { isAnonymous: true, isValid: () => true, admit: () => true }

export class SimClient {
  readonly replies: Array<Plain> = []
  readonly connection: Connection
  /** While this is set, the client reads nothing. It holds the callbacks of the writes. */
  unread: Array<() => void> | null = null
  /** Is called once, after the next reply or the end of the connection. */
  onNews: (() => void) | null = null
  onReply: ((reply: Plain) => void) | null = null
  readonly #host: Host
  #isClosed = false

  constructor(replica: RedisReplica, host: Host, logIn: LogIn = () => Effect.succeed(permit)) {
    const close = (): void => {
      if (!this.#isClosed) host.after(0, () => this.connection.destroy())
      this.#isClosed = true
      this.tell()
    }
    const write = (bytes: string | Buffer, written: () => void): boolean => {
      const buffer = typeof bytes === "string" ? Buffer.from(bytes, "latin1") : bytes
      for (let parsed, at = 0; (parsed = parseReply(buffer, at)) !== undefined; at = parsed.end) {
        this.replies.push(toPlain(parsed.reply))
        this.onReply?.(this.replies.at(-1)!)
      }
      const isDone = this.unread === null && typeof bytes === "string"
      if (this.unread !== null) this.unread.push(written)
      else if (!isDone) host.after(0, written)
      this.tell()
      return isDone
    }
    this.#host = host
    this.connection = replica.accept({ addresses: {}, logIn, write, setPaused: () => {}, end: close, destroy: close })!
  }

  get isClosed(): boolean {
    return this.#isClosed || this.#host.isDead
  }

  tell(): void {
    const { onNews } = this
    this.onNews = null
    onNews?.()
  }

  /** The words of a request are separated by spaces. */
  send(...requests: ReadonlyArray<string>): this {
    const encode = (request: Request): string => encodeReply([...request], 2)
    const bytes = Buffer.from(requests.map((request) => encode(request.split(" "))).join(""), "latin1")
    this.#host.arrive(() => this.connection.receive(bytes))
    return this
  }
}

export class RedisCluster {
  readonly sim: SimCluster
  readonly lanes: SimLanes
  /** The nodes whose thread of the commands has died. */
  readonly deadRunners = new Set<string>()
  /** The nodes that have had a stop signal. */
  readonly signalled = new Set<string>()
  /** How often each method of a runner was called. */
  readonly calls: Partial<Record<keyof Runner, number>> = {}
  /** How often the replicas have listed keys of the store. */
  lists = 0
  /** How often owners have checked their fence by a round of Raft. */
  fenceChecks = 0
  /** While this is set, pieces wait before they are committed. */
  holdsPieces = false
  /** While this is set, pieces are refused as by a full store, without a warning. */
  refusesPieces = false
  /** So many of the next pieces fail for lack of a leader. */
  failingPieces = 0
  /** Is called when an owner has committed a piece, before it goes on. */
  afterPiece: ((id: string, key: string) => void) | null = null
  /** The id that Redis sees in the place of the cluster's own, as after a recovery. */
  clusterId: string | null = null
  /** How long the runners take to apply records of the journal. */
  applyMs = 0
  /** How long the next batch takes. */
  nextBatchMs = 0
  /** The warnings and errors of Redis on all nodes. */
  readonly logged: Array<string> = []
  /** Those of each node, as of its last start. */
  readonly channels = new Map<string, Channels>()
  readonly runners = new Map<string, Runner>()
  readonly watches = new Map<string, ChannelWatch>()
  readonly options: RedisClusterOptions
  readonly #replicas = new Map<string, { readonly replica: RedisReplica; readonly host: Host }>()

  constructor(options: RedisClusterOptions = {}) {
    this.options = options
    this.sim = SimCluster.make({ ...options, app: Layer.effectDiscard(Effect.suspend(() => this.#serve(options))) })
    this.lanes = new SimLanes(this.sim)
    this.sim.start()
  }

  /** Undefined unless the node runs. */
  find(id: string): RedisReplica | undefined {
    const found = this.#replicas.get(id)
    return found?.host.isDead === false ? found.replica : undefined
  }

  /** Waits until the running replicas have one owner, which is the leader if that serves Redis. */
  awaitOwner(): string {
    const findOwner = (): string | null => {
      const [owner = null, other] = new Set(
        this.sim.ids.flatMap((id) => this.find(id)?.readStatus() ?? []).map((one) => one.owner)
      )
      const leader = this.sim.leader()
      if (leader === null || owner === null || other !== undefined || this.find(owner) === undefined) return null
      return this.find(leader) === undefined || owner === leader ? owner : null
    }
    // There is none before the first client.
    this.connect(this.sim.ids.find((id) => this.find(id) !== undefined)!).connection.endInput()
    this.sim.until("one owner of Redis' keys (I166)", () => findOwner() !== null, 30_000)
    return findOwner()!
  }

  connect(id: string, logIn?: LogIn): SimClient {
    const { host, replica } = this.#replicas.get(id)!
    return new SimClient(replica, host, logIn)
  }

  /** Sends requests, and returns their replies, or fewer if the connection closes. */
  ask(via: string | SimClient, ...requests: ReadonlyArray<string>): Array<Plain> {
    const client = (typeof via === "string" ? this.connect(via) : via).send(...requests)
    this.sim.until("an answer (I166)", () => client.isClosed || client.replies.length >= requests.length, 60_000)
    return client.replies.splice(0)
  }

  /** Calls `fault` once, between the next commit of a matching piece and the replies that wait for it. */
  afterNextPiece(fault: (owner: string) => void, pattern: RegExp = /log/): void {
    this.afterPiece = (id, key) => {
      if (!pattern.test(key)) return
      this.afterPiece = null
      fault(id)
    }
  }

  /** Calls the store of a node. */
  store<A, E>(id: string, call: (kv: DistKv["Service"]) => Effect.Effect<A, E>): A {
    return this.sim.call(id, Effect.flatMap(DistKv, call))
  }

  #serve(options: RedisClusterOptions): Effect.Effect<void, unknown, DistKv | Scope.Scope> {
    return Effect.gen({ self: this }, function*() {
      const { leastLogBytes = 4000, outageTimeoutMs = 30_000, pieceBytes = 200, without = [] } = options
      const { budget = largestBudget, closeSubscribers } = options
      const kv = yield* DistKv
      const { nodeId: id } = yield* kv.status
      if (without.includes(id)) return
      const [host, channels] = [this.sim.node(id).host!, new Channels()]
      this.watches.set(
        id,
        new ChannelWatch(channels, (text) => this.sim.world.violate("I217", `${text} was sent again`))
      )
      const clock = yield* Clock.Clock
      const run = this.#makeRunner(id, clock, options)
      // A defect is logged together with what was thrown.
      const findDefects = Logger.make(({ logLevel, message }) => {
        const [text, thrown] = [message].flat() as [string, Error?]
        if (logLevel === "Warn" || logLevel === "Error") this.logged.push(text)
        if (logLevel === "Error" && thrown !== undefined) this.sim.world.violate("a defect", String(thrown.stack))
      })
      const stop = {
        expectsClose: () => this.signalled.has(id),
        timeoutMs: undefined,
        isEphemeral: false,
        runsCommand: false,
        isStopCertain: () => options.stop?.runsCommand === true,
        confirmClose: () => findNodeCalls(kv)!.confirmClose!(),
        ...options.stop
      }
      const findInstantReads = () => findNodeCalls(kv)!.instantReads
      const backend = this.#interceptBackend(id, kv, Effect.runForkWith(yield* Effect.context()))
      const parts = {
        findBackend: () => backend,
        channels,
        run,
        findHistorySpace: () => findNodeCalls(kv)!.historySpace,
        findInstantReads,
        readLevel: () => findNodeCalls(kv)!.readLevel(),
        wallMs: () => Math.floor(clock.currentTimeMillisUnsafe())
      }
      const capacity = options.gauge?.(id).capacity ?? { containerBytes: Infinity, heapBytes: Infinity }
      const sizes = { pieceBytes, leastLogBytes, budget, maxMemory: options.maxMemory, capacity }
      const replica = yield* startReplica({ ...parts, ...sizes, stop, outageTimeoutMs, closeSubscribers }).pipe(
        Effect.provideService(DistKv, this.#intercept(kv)),
        Effect.provideService(Logger.CurrentLoggers, new Set([...yield* Logger.CurrentLoggers, findDefects]))
      )
      this.lanes.add({ id, host, takeLane: channels.takeLane })
      this.channels.set(id, channels)
      this.#replicas.set(id, { replica, host })
      yield* Effect.addFinalizer(() => Effect.sync(() => this.#replicas.delete(id)))
    })
  }

  #intercept(kv: DistKv["Service"]): DistKv["Service"] {
    const list = new Proxy(kv.list, {
      apply: (...call) => {
        this.lists++
        return Reflect.apply(...call)
      }
    })
    const status = Effect.map(kv.status, (own) => ({ ...own, clusterId: this.clusterId as ClusterId ?? own.clusterId }))
    return { ...kv, list, status }
  }

  #interceptBackend(id: string, kv: DistKv["Service"], run: Run): Backend {
    const backend = backendFor(kv, run)
    const commit = (request: Txn, options: WriteOptions | undefined, piece: string): ReturnType<typeof kv.txn> => {
      if (this.holdsPieces) return Effect.delay(Effect.suspend(() => commit(request, options, piece)), 5)
      if (this.refusesPieces) return Effect.fail(new StorageFull({ message: "no room" }))
      if (this.failingPieces > 0) {
        this.failingPieces--
        return Effect.fail(new NoLeader({ message: "no leader" }))
      }
      // The hook runs outside of the node, which it may crash, and the node waits for it.
      const callHook = Effect.suspend(() => {
        if (this.afterPiece === null) return Effect.void
        this.sim.world.after(0, () => this.afterPiece?.(id, piece))
        return Effect.sleep(0.1)
      })
      const txn: ReturnType<typeof kv.txn> = Effect.callback((resume) => void backend.txn(request, options, resume))
      return Effect.tap(txn, callHook)
    }
    return {
      ...backend,
      get: (...call) => {
        this.fenceChecks++
        return backend.get(...call)
      },
      txn: (request, options, done) => {
        const [piece] = request.then?.flatMap((op) => "set" in op && /\d$/.test(op.set.key) ? op.set.key : []) ?? []
        if (piece === undefined) return backend.txn(request, options, done)
        return inFiber(run, () => commit(request, options, piece), done)
      }
    }
  }

  #makeRunner(id: string, clock: Clock.Clock, options: RedisClusterOptions): CallRunner {
    const { budget = largestBudget, gauge, policy = "noeviction" } = options
    const random = this.sim.world.random.fork(`runner ${id}`)
    let workMs = 0
    const runner = new Runner({
      budget,
      maxMemory: 2 ** 28,
      policy,
      mostOpenValues: 2,
      ...gauge && { gauge: gauge(id) },
      random: random.next,
      elapsedMs: () => Number(clock.monotonicTimeNanosUnsafe()) / 1e6,
      // A batch ends after a few requests.
      monotonicMs: () => workMs += random.exponential(1),
      log: (level, message) => {
        if (level === "warning") this.logged.push(message)
        if (level === "error") this.sim.world.violate("a defect", message)
      }
    })
    this.runners.set(id, runner)
    const callRunner = callThroughMailbox(runner)
    return (name, ...args) =>
      Effect.suspend(() => {
        if (name === "reset") this.deadRunners.delete(id)
        if (this.deadRunners.has(id)) return new RunnerFailed({ message: "the thread has died" })
        this.calls[name] = (this.calls[name] ?? 0) + 1
        const delayMs = random.exponential(0.5) + (name === "apply" ? this.applyMs : 0)
        const batchMs = name === "runBatch" ? this.nextBatchMs : 0
        this.nextBatchMs -= batchMs
        return Effect.as(Effect.sleep(delayMs + batchMs), callRunner(name, args) as never)
      })
  }
}

/** A cluster with an owner, and the names of two other nodes. */
export const beginCluster = (options?: RedisClusterOptions) => {
  const cluster = new RedisCluster(options)
  const owner = cluster.awaitOwner()
  const [other, third] = cluster.sim.ids.filter((id) => id !== owner)
  return { cluster, sim: cluster.sim, owner, other: other!, third: third! }
}

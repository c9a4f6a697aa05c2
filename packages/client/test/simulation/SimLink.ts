/** A link to simulated nodes. Like frames, it has one connection; or like HTTP, one for each open request. */
import { type DistKv, type ServiceError, type WatchMessage, type WatchOptions, type WatchRange } from "@distkv/core"
import { type Backend, backendFor } from "@distkv/core/internal"
import { Cause, Effect, Exit, Fiber, Option, Queue, type Scope, Stream } from "effect"
import type { Call } from "../../src/calls/Call.ts"
import type { Attempt, Failure, Link, NodeListener, NodeRole, OpenWatch } from "../../src/calls/Link.ts"
import { Unreachable } from "../../src/calls/Unreachable.ts"
import type { Probed } from "../../src/choice/Job.ts"
import { judge } from "../../src/choice/Verdicts.ts"
import type { Connection, Host } from "./Wires.ts"

type Service = DistKv["Service"]

export interface SimLinkParts {
  readonly url: string
  readonly sendsSeparately: boolean
  /** True if a later request takes the connection of an answered one, and so reaches the same node. */
  readonly keepsAlive: boolean
  readonly client: Host
  /** Behind a proxy, each connection may lead to another node. */
  readonly dial: (onReset: () => void) => Connection
  readonly events: LinkEvents
}

/** What a link tells the checks. */
export interface LinkEvents {
  /** A call has left the client. */
  sent(call: Call): void
  /** A call has reached a node. The returned function gets that node's error, if there is one. */
  arrived?(call: Call, role: NodeRole): (error: ServiceError | undefined) => void
  /** A connection of frames has ended, or its node has reported another role. */
  changed?(): void
}

const silenceMs = 5000
const idleMs = 5000

const backends = new WeakMap<Service, Backend>()

const findBackend = (host: Host, kv: Service): Backend => {
  if (!backends.has(kv)) backends.set(kv, backendFor(kv, (effect) => host.fork(effect)))
  return backends.get(kv)!
}

const readRole = (host: Host, kv: Service): readonly [NodeRole, string | undefined] => {
  const { clusterId, leader, nodeId } = findBackend(host, kv).summary()!
  return [leader === null ? "leaderless" : leader === nodeId ? "leader" : "follower", clusterId ?? undefined]
}

const serve = (backend: Backend, call: Call, attempt: Attempt): Effect.Effect<unknown, ServiceError> => {
  const { kv } = backend
  const { idempotencyKey, timeoutMs: timeout } = attempt
  switch (call.name) {
    case "get":
      return kv.get(call.args[0], { ...call.options, timeout })
    case "list":
      return kv.list({ ...call.options, timeout })
    case "set":
      return kv.set(...call.args, { ...call.options, timeout, idempotencyKey })
    case "txn":
      return kv.txn(call.args[0], { timeout, idempotencyKey })
    case "openSession":
      return kv.openSession({ timeout })
    case "grantLease":
      return kv.leases.grant(call.args[0], { timeout, idempotencyKey })
    case "revokeLease":
      return kv.leases.revoke(call.args[0], { timeout, idempotencyKey })
    case "keepAlive":
      return backend.keepAlive(call.args[0], { timeout })
    default:
      return Effect.die(`no simulated ${call.name}`)
  }
}

/** A connection with the requests that wait on it. */
interface Line {
  readonly connection: Connection
  readonly losers: Set<() => void>
  isGreeted: boolean
  readonly waiting: Array<() => void>
}

export class SimLink implements Link, Probed {
  readonly url: string
  readonly sendsSeparately: boolean
  readonly #parts: SimLinkParts
  readonly #listener: NodeListener
  readonly #lines = new Set<Line>()
  /** Like Node's pool, the link takes the most recent one. */
  readonly #idle: Array<{ readonly line: Line; readonly since: number }> = []

  constructor(parts: SimLinkParts, listener: NodeListener) {
    this.url = parts.url
    this.sendsSeparately = parts.sendsSeparately
    this.#parts = parts
    this.#listener = listener
  }

  get keepsOrder(): boolean {
    return !this.sendsSeparately && [...this.#lines].some(({ isGreeted }) => isGreeted)
  }

  probe(): void {
    const line = this.#findLine()
    line.connection.toServer((host, kv) => {
      const role = readRole(host, kv)
      line.connection.toClient(() => {
        this.#keep(line)
        this.#listener.reported(...role)
      })
    })
  }

  send(call: Call, attempt: Attempt): void {
    const line = this.#findLine()
    const { connection, losers } = line
    const lose = () => attempt.lose(`${this.url} is lost`)
    losers.add(lose)
    attempt.abandon = () => {
      losers.delete(lose)
      this.#release(line)
    }
    const answer = (exit: Exit.Exit<unknown, ServiceError>, role: ReturnType<typeof readRole>) => {
      const isWanted = losers.delete(lose)
      const failure = Option.getOrUndefined(Exit.findErrorOption(exit))
      if (failure !== undefined && judge(failure, false) === "passing") this.#release(line)
      else this.#keep(line)
      if (this.sendsSeparately) this.#listener.reported(...role, true)
      else this.#listener.heard()
      if (!isWanted) return
      if (Exit.isSuccess(exit)) attempt.succeed(exit.value)
      else attempt.fail(Option.getOrThrow(Cause.findErrorOption(exit.cause)))
    }
    this.#whenConnected(line, () => {
      if (!losers.has(lose)) return
      attempt.isSent = true
      this.#parts.events.sent(call)
      connection.toServer((host, kv) => {
        const ended = this.#parts.events.arrived?.(call, readRole(host, kv)[0])
        host.fork(serve(findBackend(host, kv), call, attempt)).addObserver((exit) => {
          const role = readRole(host, kv)
          ended?.(Option.getOrUndefined(Exit.findErrorOption(exit)))
          if (!host.isDead) connection.toClient(() => answer(exit, role))
        })
      })
    })
  }

  watch(range: WatchRange, options: WatchOptions): Effect.Effect<OpenWatch, Failure, Scope.Scope> {
    return Effect.gen({ self: this }, function*() {
      const queue = yield* Queue.make<WatchMessage, Failure>()
      const line = this.#findLine()
      const { connection, losers } = line
      const lose = () =>
        void Queue.failCauseUnsafe(queue, Cause.fail(new Unreachable({ message: "the watch is lost" })))
      const state = { isOpen: true, heardAt: this.#parts.client.runningMs, clusterId: undefined as string | undefined }
      losers.add(lose)
      yield* Effect.addFinalizer(() =>
        Effect.sync(() => {
          state.isOpen = false
          losers.delete(lose)
          this.#release(line)
        })
      )
      this.#every(this.#parts.client, 500, () => {
        if (this.#parts.client.runningMs - state.heardAt > silenceMs) lose()
        return state.isOpen
      })
      connection.toServer((host, kv) => {
        const pass = (message: WatchMessage) => connection.toClient(() => Queue.offerUnsafe(queue, message))
        state.clusterId = readRole(host, kv)[1]
        const fiber = host.fork(
          Stream.runForEach(
            findBackend(host, kv).watch(range, options),
            (message) => Effect.sync(() => host.isDead || pass(message))
          )
        )
        fiber.addObserver((exit) => {
          if (Exit.isSuccess(exit) || !state.isOpen || host.isDead) return
          connection.toClient(() => Queue.failCauseUnsafe(queue, exit.cause))
        })
        this.#every(host, 500, () => {
          connection.toClient(() => (state.heardAt = this.#parts.client.runningMs))
          if (!state.isOpen) host.fork(Fiber.interrupt(fiber))
          return state.isOpen
        })
      })
      const first = yield* Queue.take(queue)
      const messages = Stream.concat(Stream.make(first), Stream.fromQueue(queue))
      return { clusterId: state.clusterId, revision: first.revision, messages }
    })
  }

  entries(): Effect.Effect<never> {
    return Effect.die("no simulated entries")
  }

  snapshot(): Effect.Effect<never> {
    return Effect.die("no simulated snapshot")
  }

  close(): void {
    for (const line of this.#lines) this.#end(line)
  }

  #every(host: Host, ms: number, action: () => boolean): void {
    host.after(ms, () => action() && this.#every(host, ms, action))
  }

  #findLine(): Line {
    const [shared] = this.#lines
    if (shared !== undefined && !this.sendsSeparately) return shared
    for (let idle = this.#idle.pop(); idle !== undefined; idle = this.#idle.pop()) {
      if (idle.line.connection.isOpen && this.#parts.client.runningMs - idle.since < idleMs) return idle.line
      this.#end(idle.line)
    }
    const connection = this.#parts.dial(() => {
      if (this.#idle.some((idle) => idle.line === line)) return this.#end(line)
      this.#lines.delete(line)
      this.#listener.lost(new Unreachable({ message: `${this.url} has reset the connection` }))
      this.#end(line)
    })
    const line: Line = { connection, losers: new Set(), isGreeted: false, waiting: [] }
    this.#lines.add(line)
    if (!this.sendsSeparately) this.#greet(line)
    return line
  }

  /** The node reports its role at first, and then each change. */
  #greet(line: Line): void {
    line.connection.toServer((host, kv) => {
      let last = ""
      const report = () => {
        const role = readRole(host, kv)
        if (role.join() === last) return line.connection.isOpen
        last = role.join()
        line.connection.toClient(() => {
          if (line.isGreeted) this.#parts.events.changed?.()
          line.isGreeted = true
          this.#listener.reported(...role)
          for (const send of line.waiting.splice(0)) send()
        })
        return true
      }
      report()
      this.#every(host, 20, report)
    })
  }

  /** Over HTTP, a request is sent as soon as the node's system has accepted the connection. */
  #whenConnected(line: Line, send: () => void): void {
    if (line.isGreeted) send()
    else if (!this.sendsSeparately) line.waiting.push(send)
    else if (line.connection.server !== null) line.connection.toClient(send)
  }

  #keep(line: Line): void {
    if (this.sendsSeparately && this.#parts.keepsAlive) this.#idle.push({ line, since: this.#parts.client.runningMs })
    else this.#release(line)
  }

  #release(line: Line): void {
    if (this.sendsSeparately) this.#end(line)
  }

  #end(line: Line): void {
    this.#lines.delete(line)
    if (line.isGreeted && line.connection.isOpen) this.#parts.events.changed?.()
    line.connection.isOpen = false
    for (const lose of [...line.losers]) if (line.losers.delete(lose)) lose()
  }
}

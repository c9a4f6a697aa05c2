import { Keyspace } from "../keyspace/Keyspace.ts"
import type { Request } from "../protocol/Bytes.ts"
import { defaultTimeLimitMs, minChangeLimitBytes } from "../protocol/Limits.ts"
import { largestBudget, type MemoryBudget } from "../protocol/MemoryBudget.ts"
import { encodeReply, nullArray, type Reply, ReplyError } from "../protocol/Reply.ts"
import { TimeLimit } from "../protocol/TimeLimit.ts"
import { Activity } from "./Activity.ts"
import { BlockedClients } from "./BlockedClients.ts"
import type { Client } from "./Client.ts"
import { type Args, type Command, type CommandTable, Wait } from "./Command.ts"
import type { EngineOptions, EngineStats } from "./EngineOptions.ts"
import { MemoryLimit } from "./MemoryLimit.ts"
import { MessageKeeper } from "./MessageKeeper.ts"
import { Notifications } from "./Notifications.ts"
import { ScriptRunner } from "./ScriptRunner.ts"
import { Subscriptions } from "./Subscriptions.ts"
import { Watches } from "./Watches.ts"

const maxLoggedNames = 100

/** What the commands of all clients share. */
export class ServerState {
  readonly options: EngineOptions
  readonly budget: MemoryBudget
  readonly table: CommandTable
  readonly keyspace: Keyspace
  readonly timeLimit: TimeLimit
  readonly memory: MemoryLimit
  readonly scripts: ScriptRunner
  readonly messages: MessageKeeper
  readonly subscriptions: Subscriptions
  readonly notifications: Notifications = new Notifications(this)
  readonly activity: Activity = new Activity()
  readonly watches: Watches = new Watches()
  readonly blocked: BlockedClients = new BlockedClients()
  readonly clients: Map<number, Client> = new Map()
  readonly changedClients: Set<number> = new Set()
  /** The clients that are disconnected when the running request has been answered. */
  readonly closing: Set<Client> = new Set()
  /** A random index below `size`. */
  readonly pick: (size: number) => number
  /** The sum of the clients' `nameBytes`. */
  nameBytes = 0
  /** When the first client connected. */
  servingSince: number | undefined
  voters = 1
  private readonly elapsedMs: () => number
  private unknownCommands: ReadonlyArray<string> = []
  private readonly loggedNames = new Set<string>()

  constructor(options: EngineOptions, table: CommandTable) {
    const { monotonicMs = () => performance.now(), random = Math.random, timeLimitMs = defaultTimeLimitMs } = options
    this.options = options
    this.budget = options.budget ?? largestBudget
    this.table = table
    this.elapsedMs = options.elapsedMs ?? (() => performance.now())
    this.pick = (size) => Math.floor(random() * size)
    this.timeLimit = new TimeLimit(timeLimitMs, monotonicMs, options.cpuMs)
    const changeBytes = Math.min(Math.max(options.maxMemory, minChangeLimitBytes), this.budget.changeBytes)
    const limits = { changeBytes, stringBytes: this.budget.request.argumentBytes }
    this.keyspace = new Keyspace(limits, this.timeLimit, options.mostOpenValues)
    this.keyspace.listener = this.notifications
    this.memory = new MemoryLimit(this)
    this.messages = new MessageKeeper(this.keyspace)
    this.subscriptions = new Subscriptions(this.timeLimit, this.budget.replyBytes, this.messages)
    this.scripts = new ScriptRunner(this)
  }

  /** Runs a command whose arity has been checked. */
  run(client: Client, command: Command, request: Request): Reply | Wait {
    const began = this.elapsedMs()
    let result: Reply | Wait | undefined
    this.keyspace.open.packIfMany()
    this.notifications.beginCommand(command.event)
    if (!command.readsByKey) this.keyspace.uncommitted.isTouched = true
    try {
      return result = command.run(client, request.slice(command.words) as unknown as Args)
    } catch (error) {
      if (error instanceof ReplyError) return error
      throw error
    } finally {
      this.notifications.beginCommand(undefined)
      const hasFailed = result === undefined || result instanceof ReplyError
      this.activity.noteCall(client, command, request, this.elapsedMs() - began, hasFailed)
    }
  }

  /** Runs a command of a transaction or script, where nothing blocks. */
  runNested(client: Client, command: Command, request: Request): Reply {
    this.timeLimit.check()
    const result = this.run(client, command, request)
    return !(result instanceof Wait) ? result : result.atOnce === undefined ? nullArray : result.atOnce
  }

  unblock(client: Client, reply: Reply, hasWritten: boolean = false): void {
    this.blocked.delete(client)
    this.changedClients.add(client.id)
    this.options.host.reply(client.id, encodeReply(reply, client.protocol), hasWritten ? client : undefined)
  }

  logUnknown(request: Request): void {
    const name = this.table.nameOfUnknown(request)
    const { unknownAt } = this.activity
    if (unknownAt.has(name)) unknownAt.set(name, this.keyspace.now)
    if (this.loggedNames.has(name) || this.loggedNames.size >= maxLoggedNames) return
    this.loggedNames.add(name)
    // ioredis and node-redis try this on every connection, and do without it.
    const level = name === "CLIENT MAINT_NOTIFICATIONS" ? "debug" : "warning"
    if (level === "warning") this.unknownCommands = [...unknownAt.set(name, this.keyspace.now).keys()]
    this.options.host.log(level, `A Redis client sent the command ${JSON.stringify(name)}, which distkv lacks.`)
  }

  /** Counts at most the time for which this engine has served. */
  secondsSince(time: number): number {
    return Math.max(Math.floor((this.keyspace.now - Math.max(time, this.servingSince ?? 0)) / 1000), 0)
  }

  stats(): EngineStats {
    const { activity } = this
    activity.peakBytes = Math.max(activity.peakBytes, this.memory.used)
    return {
      keys: this.keyspace.size,
      usedMemory: this.keyspace.measure("bytes"),
      imageBytes: this.keyspace.measure("imageBytes"),
      clients: this.clients.size,
      blockedClients: this.blocked.size,
      commands: activity.counters.commands,
      hits: activity.counters.hits,
      misses: activity.counters.misses,
      slowCommands: activity.slowCount,
      refusedWrites: this.memory.refusedWrites,
      expiredKeys: this.keyspace.expiredKeys,
      unknownCommands: this.unknownCommands,
      evictedKeys: this.memory.evictedKeys
    }
  }
}

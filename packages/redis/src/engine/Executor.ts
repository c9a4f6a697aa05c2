import { commands, findCommand, nameOfUnknown } from "../commands/Table.ts"
import { type Inspection, type InspectionRequest, inspectorOf } from "../inspection/Inspector.ts"
import { applyRecency } from "../keyspace/Recency.ts"
import { deleteExpired, nextExpiry } from "../keyspace/Reclaiming.ts"
import type { RunChange, RunTable } from "../keyspace/RunTable.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import { LimitExceeded } from "../protocol/Limits.ts"
import { encodeReply, nullArray, type Reply, ReplyError } from "../protocol/Reply.ts"
import type { Room } from "../state/Capacity.ts"
import type { Client } from "../state/Client.ts"
import type { ClientState, StateChange } from "../state/ClientState.ts"
import { Wait } from "../state/Command.ts"
import { describeFlush } from "../state/describeFlush.ts"
import type { EngineHost, EngineOptions, EngineStats, KeyTotals } from "../state/EngineOptions.ts"
import type { MessageKeeper } from "../state/MessageKeeper.ts"
import { ServerState } from "../state/ServerState.ts"
import { restoreClient, saveClient, takeStateChange } from "./ClientTransfer.ts"
import { dispatch } from "./Dispatch.ts"
import { EarlyReads } from "./EarlyReads.ts"
import type { DiskLimit, Engine, Image } from "./Engine.ts"
import { redeliver } from "./redeliver.ts"

const expiriesPerTick = 1000
/** Expired keys that nobody reads are deleted only this often, because each time takes a commit. */
const sweepMs = 250
/** More than the note takes that a full disk keeps no messages, together with the key of its piece. */
const noteBytes = 128

class DiskFull extends Error {
  override readonly message =
    "OOM command not allowed when the disk is full: no change can be stored until it has space."
}

const catchReplyError = <Result>(run: () => Result): Result | ReplyError => {
  try {
    return run()
  } catch (error) {
    if (error instanceof ReplyError) return error
    throw error
  }
}

/** Runs each request as a unit, and then tells watchers, subscribers and blocked clients what it has done. */
class Executor implements Engine {
  diskLimit: DiskLimit | null = null
  private readonly server: ServerState
  private readonly host: EngineHost
  private readonly earlyReads = new EarlyReads()
  /** When the last expired key was deleted. */
  private sweptAt = 0
  /** Whether the last unit must not be executed again. */
  private hasWritten = false
  private groupLosses = 0

  constructor(options: EngineOptions) {
    this.server = new ServerState(options, { commands, findCommand, nameOfUnknown })
    this.host = options.host
  }

  get pendingBytes(): number {
    return this.server.keyspace.pending.length
  }

  get keyBytes(): number {
    return this.server.keyspace.measure("bytes")
  }

  get totals(): KeyTotals {
    return { keys: this.server.keyspace.size, bytes: this.server.keyspace.measure("imageBytes") }
  }

  get runs(): RunTable {
    return this.server.keyspace.runs
  }

  get messages(): MessageKeeper {
    return this.server.messages
  }

  redeliver(clients: ReadonlySet<number>, position: number): ReadonlySet<number> {
    return redeliver(this.server, clients, position)
  }

  limitKeys(maxMemory: number | undefined, room: Room): void {
    const { memory } = this.server
    memory.maxMemory = maxMemory ?? memory.maxMemory
    memory.takeRoom(room)
  }

  setVoters(voters: number): void {
    this.server.voters = voters
  }

  changeRuns(change: RunChange): void {
    this.server.keyspace.changeRuns(change)
  }

  connect(id: number, state: ClientState, now: number): void {
    const { server } = this
    this.disconnect(id)
    server.keyspace.now = now
    server.servingSince ??= now
    server.clients.set(id, restoreClient(server, id, state))
  }

  disconnect(id: number): void {
    const { server } = this
    const client = server.clients.get(id)
    if (client === undefined) return
    server.blocked.delete(client)
    server.watches.clear(client)
    server.subscriptions.clear(client)
    server.closing.delete(client)
    server.subscriptions.overrun.delete(client)
    server.changedClients.delete(id)
    server.clients.delete(id)
  }

  execute(id: number, given: Request, now: number): boolean {
    const { server } = this
    const client = this.findClient(id)
    const { resumed } = client
    const request = resumed?.request ?? given
    server.keyspace.now = now
    const result = this.runAsUnit(client, () => dispatch(client, request, this.diskLimit !== null))
    client.resumed = undefined
    if (resumed !== undefined || result instanceof Wait) server.changedClients.add(id)
    if (result instanceof Wait) {
      server.blocked.add({
        client,
        wait: result,
        request: result.request ?? request,
        deadline: (resumed ?? result).deadline
      })
    } else this.host.reply(id, result!, this.hasWritten ? client : undefined, !server.keyspace.uncommitted.isTouched)
    this.earlyReads.noteExecution(client, request, this.hasWritten)
    this.settle()
    return !(result instanceof Wait)
  }

  mayReadEarly(id: number, request: Request): boolean {
    return this.earlyReads.isWorthTrying(this.findClient(id), request)
  }

  readEarly(id: number, request: Request, now: number): boolean {
    const { keyspace, memory, subscriptions } = this.server
    const [client, { expiredKeys }, { evictedKeys }] = [this.findClient(id), keyspace, memory]
    keyspace.now = now
    const text = this.runAsUnit(client, () => {
      const result = dispatch(client, request, this.diskLimit !== null)
      if (!keyspace.uncommitted.isTouched && !(result instanceof Wait)) return result
      keyspace.discardChanges()
      subscriptions.discardAll()
      return undefined
    })
    keyspace.expiredKeys = expiredKeys
    memory.evictedKeys = evictedKeys
    if (typeof text !== "string" || keyspace.uncommitted.isTouched) return false
    this.host.reply(id, text, undefined, true)
    return true
  }

  noteWaiting(request: Request): void {
    this.earlyReads.noteWaiting(this.server.keyspace.uncommitted, request)
  }

  noteCommit(): void {
    this.server.keyspace.uncommitted.clear()
  }

  tick(now: number): void {
    const { blocked, keyspace, subscriptions, timeLimit } = this.server
    keyspace.now = now
    for (let next = blocked.nextToTimeOut; next !== undefined && next.deadline <= now; next = blocked.nextToTimeOut) {
      this.server.unblock(next.client, nullArray)
    }
    timeLimit.restart()
    if (this.nextSweepAt <= now && deleteExpired(keyspace, expiriesPerTick) < expiriesPerTick) this.sweptAt = now
    this.keepChanges()
    this.messages.endRequest()
    for (const { bytes, client } of subscriptions.takeDeliveries()) this.host.push(client.id, bytes, true)
    this.settle()
  }

  nextTickAt(): number {
    return Math.min(this.server.blocked.nextToTimeOut?.deadline ?? Infinity, this.nextSweepAt)
  }

  stateOf(id: number): ClientState {
    return saveClient(this.findClient(id))
  }

  takeStateChange(id: number): StateChange {
    return takeStateChange(this.findClient(id))
  }

  takeChangedClients(): Array<number> {
    if (this.server.changedClients.size === 0) return []
    const ids = [...this.server.changedClients]
    this.server.changedClients.clear()
    return ids
  }

  takeEffects(): Uint8Array | undefined {
    return this.server.keyspace.pending.take()
  }

  apply(effects: Uint8Array): void {
    this.server.keyspace.replay(effects)
  }

  applyRecency(record: Uint8Array): void {
    applyRecency(this.server.keyspace.databases, record)
  }

  startImage(): Image {
    return this.server.keyspace.startImage()
  }

  stats(): EngineStats {
    return this.server.stats()
  }

  inspect(request: InspectionRequest): Inspection {
    return inspectorOf(this.server).inspect(request, this.diskLimit !== null)
  }

  /** The little that can still be stored is then kept for the clients' requests. */
  private get isDiskFull(): boolean {
    return this.diskLimit !== null && this.diskLimit.bytes < Infinity
  }

  private get nextSweepAt(): number {
    const { keyspace } = this.server
    return this.isDiskFull
      ? Infinity
      : Math.max(nextExpiry(keyspace), keyspace.now < this.sweptAt ? 0 : this.sweptAt + sweepMs)
  }

  private findClient(id: number): Client {
    const client = this.server.clients.get(id)
    if (client === undefined) throw new Error(`The client ${id} is not connected`)
    return client
  }

  /** Encodes the reply of `run`. If that exceeds a limit, its changes and messages are discarded. */
  private runAsUnit(client: Client, run: () => Reply | Wait | undefined): Bytes | Wait | undefined {
    const { db, protocol, server: { activity, keyspace, subscriptions, timeLimit } } = client
    timeLimit.restart()
    keyspace.uncommitted.beginRequest()
    const { expiredKeys } = keyspace
    let output: Bytes | Wait | undefined
    try {
      const result = catchReplyError(run)
      output = result === undefined || result instanceof Wait
        ? result
        : encodeReply(result, client.protocol, client.maxReplyBytes)
      if (this.isDiskFull) this.fitChanges(client, keyspace.expiredKeys - expiredKeys)
    } catch (error) {
      keyspace.discardChanges()
      subscriptions.discardAll()
      client.db = db
      client.protocol = protocol
      output = encodeReply(this.report(client, error), protocol)
    }
    // A request that was queued has at most evicted keys.
    this.hasWritten = client.transaction === undefined && keyspace.changes.count > keyspace.expiredKeys - expiredKeys
    if (keyspace.changes.flushes !== undefined) this.host.noteFlush?.(describeFlush(client, keyspace.changes.flushes))
    this.keepChanges()
    if (typeof output === "string") activity.counters.outputBytes += output.length
    const deliveries = subscriptions.takeDeliveries()
    const isKept = this.messages.endRequest()
    if (deliveries.length === 0 && !isKept) return output
    const isPublish = client.lastCommand === "publish" || client.lastCommand === "spublish"
    for (const one of deliveries) this.host.push(one.client.id, one.bytes, one.isEvent || this.hasWritten)
    // If it ran again, a script or transaction might change a key, and so deliver its messages twice.
    this.hasWritten ||= !isPublish && !this.isDiskFull && deliveries.some(({ isEvent }) => !isEvent)
    // If it ran again, the journal would have its messages twice.
    this.hasWritten ||= isKept && !this.isDiskFull
    return output
  }

  /**
   * Refuses a request whose changes cannot be stored. One that has only deleted expired keys, or cached its script,
   * keeps its reply without those changes.
   */
  private fitChanges({ lastCommand }: Client, expired: number): void {
    const { keyspace } = this.server
    if (this.messages.hasPublished && this.pendingBytes + noteBytes > this.diskLimit!.bytes) throw new DiskFull()
    const { count, effectBytes, pendingBefore, scriptCount } = keyspace.changes
    if (count === 0 || pendingBefore + effectBytes <= this.diskLimit!.bytes) return
    keyspace.expiredKeys -= expired
    if (count > expired + (lastCommand.startsWith("eval") ? scriptCount : 0)) throw new DiskFull()
    keyspace.discardChanges()
    this.server.subscriptions.discardEvents()
  }

  private report({ lastCommand }: Client, error: unknown): ReplyError {
    if (error instanceof DiskFull) {
      this.server.memory.refusedWrites++
      return new ReplyError(error.message)
    }
    const isLimit = error instanceof LimitExceeded
    const details = isLimit ? error.message : error instanceof Error ? error.stack : String(error)
    this.host.log(isLimit ? "warning" : "error", `The Redis command ${lastCommand.toUpperCase()} failed: ${details}`)
    return new ReplyError(
      `ERR ${isLimit ? details : "The command met a defect of distkv"}. Its changes were discarded.`
    )
  }

  private keepChanges(): void {
    for (const [database, key] of this.server.keyspace.keepChanges().writes) {
      if (key === undefined) this.noteSwap(database)
      else this.noteWrite(database, key)
    }
  }

  private noteWrite(database: number, key: Bytes): void {
    this.server.watches.noteWrite(database, key)
    this.server.blocked.noteWrite(database, key)
  }

  /** Each key that came into the database counts as written. */
  private noteSwap(database: number): void {
    const { blocked, keyspace, watches } = this.server
    const db = keyspace.databases[database]!
    for (const key of [...watches.keys[database]!.names(), ...blocked.keys[database]!.names()]) {
      const entry = db.table.entries.get(key)
      if (entry !== undefined && !db.isExpired(entry)) this.noteWrite(database, key)
    }
  }

  /** Does what a request or a tick has left to do for other clients. */
  private settle(): void {
    const { blocked, closing, keyspace, subscriptions } = this.server
    if (closing.size > 0) this.closeClients()
    if (this.groupLosses !== keyspace.groupLosses) this.endWaitsOfLostGroups()
    if (blocked.ready.size > 0) this.serveBlocked()
    if (subscriptions.overrun.size === 0) return
    this.host.log(
      "warning",
      "One Redis command caused too many keyspace notifications, so their subscribers are closed."
    )
    for (const client of subscriptions.overrun) closing.add(client)
    subscriptions.overrun.clear()
    this.closeClients()
  }

  private endWaitsOfLostGroups(): void {
    const { server } = this
    this.groupLosses = server.keyspace.groupLosses
    for (const { client, wait } of server.blocked.groupReaders) {
      const error = wait.findLoss!()
      if (error !== undefined) server.unblock(client, error)
    }
  }

  private closeClients(): void {
    for (const { id } of this.server.closing) {
      this.disconnect(id)
      this.host.close(id)
    }
  }

  /** A client that is served may write another key, as `BLMOVE` does, which the loop then reaches too. */
  private serveBlocked(): void {
    const { blocked } = this.server
    for (const [waiters, key] of blocked.ready) {
      blocked.ready.delete(waiters)
      for (const client of waiters) {
        if (!client.db.table.entries.has(key)) break
        const text = this.runAsUnit(client, () => blocked.find(client)!.wait.retry(key))
        if (typeof text === "string") this.server.unblock(client, { kind: "encoded", text }, this.hasWritten)
      }
    }
  }
}

export const createEngine = (options: EngineOptions): Engine => new Executor(options)

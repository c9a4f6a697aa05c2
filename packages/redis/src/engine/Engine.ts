/**
 * The engine is a Redis without sockets, disks or timers. All its calls are synchronous, and `now` is the wall time in
 * whole milliseconds.
 *
 * The owner calls `connect`, `execute`, `tick` and `disconnect`, and collects what the engine gives its `EngineHost`.
 * It ends a batch with `takeEffects`, and sends the collected output when those effects and all earlier ones are
 * committed. Until then, it may call `readEarly`. A follower only calls `apply`, and can become the owner at any time.
 */
import type { Inspection, InspectionRequest } from "../inspection/Inspector.ts"
import type { RecencyWriter } from "../keyspace/Recency.ts"
import type { RunChange, RunTable } from "../keyspace/RunTable.ts"
import type { Request } from "../protocol/Bytes.ts"
import type { Room } from "../state/Capacity.ts"
import type { ClientState, StateChange } from "../state/ClientState.ts"
import type { EngineStats, KeyTotals } from "../state/EngineOptions.ts"
import type { MessageKeeper } from "../state/MessageKeeper.ts"

/** The keys and scripts as they were at `startImage`, whatever has been executed or applied since. */
export interface Image {
  /**
   * The next slice, or undefined after the last one. It exceeds `bytes` by at most one string or element. Applying all
   * slices in order to a new engine restores the key space, including the meaning of scan cursors.
   */
  next(bytes: number): Uint8Array | undefined
  /** It gives the order of use after the last slice. */
  readonly recency: Pick<RecencyWriter, "next">
  /** Gives up an image before its end. */
  cancel(): void
}

/** The disk is nearly full, so commands that grow get `OOM`, and nothing is evicted for them. */
export interface DiskLimit {
  /** Any request gets `OOM` if it would raise `pendingBytes` above this. */
  readonly bytes: number
}

export interface Engine {
  /** Adds a client. Its number is its `CLIENT ID`: a positive safe integer that is unique in the cluster. */
  connect(client: number, state: ClientState, now: number): void
  /** Forgets a client, if it is known. Its blocked request gets no reply. */
  disconnect(client: number): void
  /**
   * Executes a request of a connected client, and then the blocked requests that it has made ready. Returns false if it
   * blocks. Its reply then comes during a later `execute` or `tick`, and the client's next requests must wait for that.
   */
  execute(client: number, request: Request, now: number): boolean
  /**
   * Answers a request while the effects that were taken last are being committed, if it only reads, and none of their
   * keys. Otherwise it returns false, and nothing has happened. Call it only if `mayReadEarly`.
   */
  readEarly(client: number, request: Request, now: number): boolean
  mayReadEarly(client: number, request: Request): boolean
  /** Tells of a request that has arrived during that commit, so that no later read of its keys overtakes it. */
  noteWaiting(request: Request): void
  /** Tells that all effects so far are committed. */
  noteCommit(): void
  /** Ends the blocked requests whose time is up, and deletes a bounded number of expired keys. */
  tick(now: number): void
  /** When `tick` next has work. That may be in the past, or `Infinity`. */
  nextTickAt(): number
  diskLimit: DiskLimit | null
  setVoters(voters: number): void
  /** Without a limit, the earlier one stays. */
  limitKeys(maxMemory: number | undefined, room: Room): void

  stateOf(client: number): ClientState
  /** A short form of its state, for one who has seen all earlier ones and all requests. */
  takeStateChange(client: number): StateChange
  /** The connected clients whose state may have changed since the last call. */
  takeChangedClients(): Array<number>

  readonly runs: Pick<RunTable, "all" | "bytes">
  changeRuns(change: RunChange): void

  readonly messages: Pick<MessageKeeper, "beginBatch" | "bytes" | "endBatch" | "isInterrupted" | "kept" | "position">
  /** Gives these clients their stored messages after that number. Returns those that have missed one which is gone. */
  redeliver(clients: ReadonlySet<number>, position: number): ReadonlySet<number>

  /** Roughly the size of what `takeEffects` would return. It is 0 only if there is nothing. */
  readonly pendingBytes: number
  /** The changes of all that is replicated since the last call, if any. They begin with their format's version. */
  takeEffects(): Uint8Array | undefined
  /**
   * Applies one whole result of `takeEffects` or `Image.next`, while no client is connected. Throws `InvalidEffects` if
   * the bytes are damaged, of a newer format, or do not fit the key space. The engine must then be thrown away.
   */
  apply(effects: Uint8Array): void
  /** The same for a record of `Image.recency`, right after the slices of its image. */
  applyRecency(record: Uint8Array): void
  /** Begins an image, when no effects are pending and no other image is open. */
  startImage(): Image

  /** `usedMemory` of `stats`. */
  readonly keyBytes: number
  readonly totals: KeyTotals
  stats(): EngineStats
  /** Reports to whoever is on call. It changes nothing. */
  inspect(request: InspectionRequest): Inspection
}

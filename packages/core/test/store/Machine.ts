/** A state machine over a store in memory. It applies entries of term 1, unless another term is given. */
import { makeExpiryIndex } from "@distkv/simulator/internal"
import { Effect } from "effect"
import type { Command, Outcome } from "../../src/domain/Command.ts"
import type { ClusterId } from "../../src/domain/Identity.ts"
import type { LogIndex, Term } from "../../src/domain/Position.ts"
import { stamp } from "../../src/formats/RecordCodec.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import type { Checkpoint, StateStore } from "../../src/ports/StateStore.ts"
import { encodeCommand } from "../../src/store/Commands.ts"
import { StateMachine } from "../../src/store/StateMachine.ts"

export const clusterId = "0123456789abcdef0123456789abcdef" as ClusterId

/** A command's place in a session. */
export interface Place {
  readonly session?: number
  readonly sequence?: number
  /** The lowest sequence that its client has no answer to. */
  readonly unacknowledged?: number
  readonly term?: number
}

/**
 * The store of a state. Unlike a store on disk, it would find an entry from any revision, so it checks that. Like one
 * on disk, it needs a second call for an entry that has changed since.
 */
const strict = (state: MemoryStateStore.MemoryState): StateStore["Service"] => {
  const store = MemoryStateStore.make(state)
  const past = store.past!
  return {
    ...store,
    past: {
      ...past,
      entryAtUnsafe: (key, at, keysOnly, from) => {
        if (from !== undefined && from <= at) throw new Error(`a search for revision ${at} cannot begin at ${from}`)
        const last = state.past.lastChange(key)
        if (from === undefined && last !== undefined && last > at) return last
        return past.entryAtUnsafe(key, at, keysOnly, from)
      }
    }
  }
}

export class Machine {
  private readonly state = new MemoryStateStore.MemoryState()
  private readonly store: StateStore["Service"]
  inner: StateMachine
  private frozen: Checkpoint | null = null

  /** With the size of its cache, the store has an index of the expiring keys. */
  constructor(cacheBytes?: number) {
    const expiry = cacheBytes === undefined ? undefined : makeExpiryIndex(() => this.state.sessions(), cacheBytes)
    this.store = { ...strict(this.state), expiry }
    this.inner = new StateMachine(this.store, null)
  }

  /** A machine that begins with the snapshot of `source`, transferred in small pieces. */
  static of(source: Machine): Machine {
    const machine = new Machine()
    const snapshot = source.snapshot()
    const meta = Effect.runSync(Effect.scoped(Effect.gen(function*() {
      const incoming = yield* machine.store.receive
      for (let at = 0; at < snapshot.id.bytes; at += 700) yield* incoming.append(yield* snapshot.read(at, 700))
      yield* incoming.prepare
      return yield* incoming.install
    })))
    machine.inner = new StateMachine(machine.store, meta)
    return machine
  }

  apply(command: Command, { sequence = 0, session = 0, term = 1, unacknowledged = 0 }: Place = {}): Outcome {
    const index = (this.inner.applied + 1) as LogIndex
    return this.inner.apply(stamp(encodeCommand(command, session, sequence, unacknowledged), term as Term, index))
  }

  /** Opens a client's session and returns its id. */
  openSession(): number {
    const outcome = this.apply({ _tag: "OpenSession", owner: null })
    return outcome._tag === "SessionOpened" ? outcome.session : 0
  }

  checkpoint(): void {
    if (!this.inner.isDirty) return
    this.freeze()
    this.thaw()
  }

  /** Begins a checkpoint, … */
  freeze(): void {
    this.frozen = this.inner.freeze()
  }

  /** … lets the store write it, without telling the machine, … */
  save(): void {
    if (this.frozen !== null) Effect.runSync(this.store.checkpoint(this.frozen))
    this.frozen = null
  }

  /** … and ends it. */
  thaw(): void {
    this.save()
    this.inner.thaw()
  }

  /** A snapshot of all applied entries. */
  snapshot() {
    this.checkpoint()
    return this.state.snapshot(clusterId)!
  }
}

/** Applies a command in parts of so much work; returns the number of parts, and the most work of one. */
export const applyInParts = (
  { inner }: Machine,
  command: Command,
  work: number,
  between: (part: number) => void = () => {}
): { readonly outcome: Outcome; readonly parts: number; readonly most: number } => {
  const entry = stamp(encodeCommand(command), 1 as Term, (inner.applied + 1) as LogIndex)
  let parts = 1
  let most = 0
  for (let before = inner.work; !inner.prepare(entry, inner.work + work); before = inner.work) {
    most = Math.max(most, inner.work - before)
    between(parts++)
  }
  return { outcome: inner.apply(entry), parts, most }
}

/**
 * Turns the clients' output into messages for their replicas, and decides when each may leave.
 *
 *     messages   they leave                                 and the replica passes them on
 *     outputs    after the commit of their batch            at once
 *     early      before it, since they do not depend on it  at once
 *     holds      before it, so that they are not stored     with the output that refers to them
 */
import type { ToReplica } from "../forwarding/Messages.ts"
import type { StateChange } from "../state/ClientState.ts"
import type { ServedClient, ServedReplica } from "./ServedClient.ts"
import type { ServedRuns } from "./ServedRuns.ts"

/** The messages for each channel. */
export type Outputs = Map<number, Array<ToReplica>>

export interface BatchOutput {
  readonly outputs: Outputs
  readonly early: Outputs | undefined
  readonly holds: Outputs
}

/** Holding replies takes a round trip, so it must save more than this, and more than the batch's changes take. */
const leastSavedBytes = 4096

const unchanged: StateChange = {}

export const post = (outputs: Outputs, { channel }: ServedReplica, message: ToReplica): void => {
  const messages = outputs.get(channel)
  if (messages === undefined) outputs.set(channel, [message])
  else messages.push(message)
}

/** A reference can only stand at the beginning of an output, so that must consist of this batch's replies. */
const measureSaving = ({ published, replies, text }: ServedClient): number =>
  published === undefined && text.length === replies.batchBytes ? replies.excessBytes : 0

export class Outbox {
  /** The size of the output since it was last taken. */
  bytes = 0
  readonly #runs: ServedRuns
  readonly #withOutput = new Set<ServedClient>()
  /** The clients whose output in this batch waits for its commit. So must their later replies, to keep their order. */
  #awaitingCommit = new Set<ServedClient>()

  constructor(runs: ServedRuns) {
    this.#runs = runs
  }

  get isEmpty(): boolean {
    return this.#withOutput.size === 0
  }

  /** The last batch is committed, and its output has been sent. */
  beginBatch(): void {
    if (this.#awaitingCommit.size > 0) this.#awaitingCommit = this.isEmpty ? new Set() : new Set(this.#withOutput)
  }

  /** Notes that the client has output. That waits for the commit, unless all of it `isIndependent`. */
  add(client: ServedClient, isIndependent: boolean = false): void {
    this.#withOutput.add(client)
    if (!isIndependent) this.#awaitingCommit.add(client)
  }

  /** The client gets no early reply until the next batch. */
  postpone(client: ServedClient): void {
    this.#awaitingCommit.add(client)
  }

  awaitsCommit(client: ServedClient): boolean {
    return this.#awaitingCommit.has(client)
  }

  takeEarly(): Outputs {
    const early: Outputs = new Map()
    for (const client of this.#withOutput) {
      if (this.#awaitingCommit.has(client)) continue
      if (client.replies.endBatch(false) !== undefined) {
        throw new Error("The reply to a write must wait for its commit")
      }
      post(early, client.replica, this.#takeOutput(client, undefined, true))
    }
    this.bytes = 0
    return early
  }

  /** Ends a batch, and stores the replies of its writes. Only a batch with changes of keys has early output. */
  take(states: ReadonlyMap<ServedClient, StateChange>, changedBytes: number): BatchOutput {
    if (states.size > 0) { for (const client of states.keys()) this.add(client) }
    const early = changedBytes > 0 ? this.takeEarly() : undefined
    const outputs: Outputs = this.#runs.takeRegistrations()
    const holds: Outputs = new Map()
    const holders = this.#chooseHolders(changedBytes)
    for (const client of this.#withOutput) {
      const { channel, published } = client.replica
      const state = states.get(client)
      const written = client.replies.endBatch(state !== undefined)
      if (written !== undefined && holders?.has(client) === true) {
        const { text } = written.replies.at(-1)!
        const reference = this.#runs.storeReference(channel, written)
        post(holds, client.replica, { _tag: "Hold", id: client.id, reference, texts: [text] })
        client.text = reference + client.text.slice(text.length)
      } else if (written !== undefined) this.#runs.store(channel, written)
      if (published.hasAny) post(outputs, client.replica, published.take((id) => this.#runs.mayBeRepeated(id)))
      post(outputs, client.replica, this.#takeOutput(client, state, undefined))
      this.postpone(client)
    }
    this.bytes = 0
    return { early, holds, outputs }
  }

  /** No reply of this batch is to be stored. */
  cancelWrites(): void {
    for (const { replies } of this.#withOutput) replies.cancelWrite()
  }

  clear(): void {
    this.#withOutput.clear()
  }

  /** The clients whose replicas are to hold their replies. */
  #chooseHolders(changedBytes: number): ReadonlySet<ServedClient> | undefined {
    const holders: Array<ServedClient> = []
    let savedBytes = 0
    for (const client of this.#withOutput) {
      const bytes = measureSaving(client)
      if (bytes <= 0 || !this.#runs.takesReferences(client.replica.channel)) continue
      holders.push(client)
      savedBytes += bytes
    }
    return savedBytes > Math.max(leastSavedBytes, changedBytes) ? new Set(holders) : undefined
  }

  #takeOutput(client: ServedClient, change: StateChange | undefined, isEarly: true | undefined): ToReplica {
    const { answered, close, id, published, replica, replies, text, unread } = client
    const hasGap = client.hasGap || undefined
    replica.backlog.noteOutput(unread, isEarly === true)
    this.#runs.noteOutput(replica.channel, replies, isEarly === true)
    client.text = ""
    client.published = undefined
    client.answered = 0
    this.#withOutput.delete(client)
    const { partial, state } = change ?? unchanged
    return { _tag: "Output", id, texts: [text], published, answered, close, hasGap, isEarly, state, partial }
  }
}

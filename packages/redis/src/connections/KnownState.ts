/** A client's state as of its last answer, with which another owner can go on. */
import { findCommand } from "../commands/Table.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import { type RawRequest, toRequest } from "../protocol/RawRequest.ts"
import { byKind, type ClientState, listIfAny, type PartialState, type StateChange } from "../state/ClientState.ts"

/** Its memory, with that of the strings and the array. */
export const measureRequest = (request: RawRequest): number =>
  request.reduce<number>((sum, { length }) => sum + length + 24, 48)

const measureAll = (requests: ReadonlyArray<Request>): number =>
  requests.reduce((sum, request) => sum + measureRequest(request), 0)

const isQueued = (request: Request): boolean => findCommand(request)?.flags.includes("notQueued") !== true

export class KnownState {
  /** The size of the requests of an open `MULTI`. */
  bytes = 0
  #rest: ClientState = {}
  #subscribed = byKind(() => new Set<Bytes>())
  #transaction: { readonly requests: Array<Request>; refused: boolean } | undefined

  get isSubscribed(): boolean {
    const { channels, patterns, shardChannels } = this.#subscribed
    return channels.size + patterns.size + shardChannels.size > 0
  }

  read(): ClientState {
    // The message is encoded later, when more requests may have been queued.
    const transaction = this.#transaction && { ...this.#transaction, requests: [...this.#transaction.requests] }
    return { ...this.#rest, transaction, ...byKind((kind) => listIfAny(this.#subscribed[kind])) }
  }

  replace({ channels, patterns, shardChannels, transaction, ...rest }: ClientState): void {
    this.#rest = rest
    this.#subscribed = {
      channels: new Set(channels),
      patterns: new Set(patterns),
      shardChannels: new Set(shardChannels)
    }
    this.#transaction = transaction && { ...transaction, requests: [...transaction.requests] }
    this.bytes = measureAll(transaction?.requests ?? [])
  }

  /** `answered` are the requests whose replies have come with the change. */
  update({ partial, state }: StateChange, answered: ReadonlyArray<RawRequest>): void {
    if (partial !== undefined) this.#updateParts(partial, answered)
    else if (state !== undefined) this.replace(state)
  }

  #updateParts({ rest, subscriptions, transaction }: PartialState, answered: ReadonlyArray<RawRequest>): void {
    this.#rest = rest
    for (const [kind, name, isAdded] of subscriptions) this.#subscribed[kind][isAdded ? "add" : "delete"](name)
    const requests = this.#transaction?.requests ?? []
    const added = transaction === undefined ? [] : answered.map(toRequest).filter(isQueued)
    for (const request of added) requests.push(request)
    this.bytes += measureAll(added) - measureAll(requests.splice(0, requests.length - (transaction?.queued ?? 0)))
    this.#transaction = transaction && { requests, refused: transaction.refused }
  }
}

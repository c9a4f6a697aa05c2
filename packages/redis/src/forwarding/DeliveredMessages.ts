/**
 * Which published messages one replica has got, so that a repeated request delivers none twice (I215). The replica
 * keeps this record, and gives each owner a copy. A connection's requests run in order, and all messages of one request
 * travel in one packet. So one number for each publishing connection is enough.
 */
import type { Bytes } from "../protocol/Bytes.ts"

/** The request that has published a message. As an update, the number 0 removes its connection from the record. */
export type MessageId = readonly [run: Bytes, client: number, request: number]

export class DeliveredMessages {
  readonly #byClient = new Map<number, MessageId>()

  get size(): number {
    return this.#byClient.size
  }

  has([, client, request]: MessageId): boolean {
    return request <= (this.#byClient.get(client)?.[2] ?? 0)
  }

  list(): Array<MessageId> {
    return [...this.#byClient.values()]
  }

  update(ids: ReadonlyArray<MessageId> = []): void {
    for (const id of ids) {
      const [, client, request] = id
      if (request === 0) this.#byClient.delete(client)
      else this.#byClient.set(client, id)
    }
  }
}

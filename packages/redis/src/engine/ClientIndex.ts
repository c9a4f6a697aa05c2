import type { Bytes } from "../protocol/Bytes.ts"
import type { Client } from "./Client.ts"

const nothing: ReadonlySet<never> = new Set()

const link = <From, To>(links: Map<From, Set<To>>, from: From, to: To): void => {
  links.set(from, (links.get(from) ?? new Set<To>()).add(to))
}

const unlink = <From, To>(links: Map<From, Set<To>>, from: From, to: To): void => {
  const targets = links.get(from)
  if (targets?.delete(to) === true && targets.size === 0) links.delete(from)
}

/** Which clients are interested in which keys or channels, in the order in which they came. */
export class ClientIndex {
  private readonly byName = new Map<Bytes, Set<Client>>()
  private readonly byClient = new Map<Client, Set<Bytes>>()

  /** The number of names. */
  get size(): number {
    return this.byName.size
  }

  names(): Iterable<Bytes> {
    return this.byName.keys()
  }

  clientsOf(name: Bytes): ReadonlySet<Client> {
    return this.byName.get(name) ?? nothing
  }

  namesOf(client: Client): ReadonlySet<Bytes> {
    return this.byClient.get(client) ?? nothing
  }

  add(client: Client, name: Bytes): void {
    link(this.byName, name, client)
    link(this.byClient, client, name)
  }

  delete(client: Client, name: Bytes): void {
    unlink(this.byName, name, client)
    unlink(this.byClient, client, name)
  }

  clear(client: Client): void {
    for (const name of this.namesOf(client)) this.delete(client, name)
  }
}

import type { Bytes } from "../protocol/Bytes.ts"
import { formatSize, maxClientNameBytes, nameOverheadBytes } from "../protocol/Limits.ts"
import { ReplyError } from "../protocol/Reply.ts"
import type { Client } from "./Client.ts"

const nothing: ReadonlySet<never> = new Set()

const link = <From, To>(links: Map<From, Set<To>>, from: From, to: To): void => {
  links.set(from, (links.get(from) ?? new Set<To>()).add(to))
}

const unlink = <From, To>(links: Map<From, Set<To>>, from: From, to: To): void => {
  const targets = links.get(from)
  if (targets?.delete(to) === true && targets.size === 0) links.delete(from)
}

const measure = (name: Bytes): number => nameOverheadBytes + name.length

const countBytes = (client: Client, bytes: number): void => {
  client.nameBytes += bytes
  client.server.nameBytes += bytes
}

const tooMany = (whose: string, limit: number): ReplyError =>
  new ReplyError(`OOM the subscriptions and watched keys of ${whose} would exceed ${formatSize(limit)}: end some first`)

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

  /** The error for the client, if there is no room to add these names. */
  findRefusal(client: Client, names: ReadonlyArray<Bytes>): ReplyError | undefined {
    const known = this.namesOf(client)
    const bytes = names.reduce((sum, name) => known.has(name) ? sum : sum + measure(name), 0)
    const forAll = client.server.budget.nameBytes
    const forOne = Math.min(forAll / 4, maxClientNameBytes)
    if (client.nameBytes + bytes > forOne) return tooMany("this connection", forOne)
    return client.server.nameBytes + bytes > forAll ? tooMany("all connections", forAll) : undefined
  }

  add(client: Client, name: Bytes): void {
    if (!this.namesOf(client).has(name)) countBytes(client, measure(name))
    link(this.byName, name, client)
    link(this.byClient, client, name)
  }

  delete(client: Client, name: Bytes): void {
    if (this.namesOf(client).has(name)) countBytes(client, -measure(name))
    unlink(this.byName, name, client)
    unlink(this.byClient, client, name)
  }

  clear(client: Client): void {
    for (const name of this.namesOf(client)) this.delete(client, name)
  }
}

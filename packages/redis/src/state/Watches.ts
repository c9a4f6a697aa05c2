import type { Database } from "../keyspace/Database.ts"
import { databaseCount } from "../keyspace/Effect.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import type { Client } from "./Client.ts"
import { ClientIndex } from "./ClientIndex.ts"

interface Watcher {
  isOutdated: boolean
  /** The watched keys that were there. One that is gone at `EXEC` was deleted, or has expired. */
  readonly present: Array<readonly [Database, Bytes]>
}

/** The keys that clients have given to `WATCH`. */
export class Watches {
  readonly keys: ReadonlyArray<ClientIndex> = Array.from({ length: databaseCount }, () => new ClientIndex())
  private readonly watchers = new Map<Client, Watcher>()

  has(client: Client): boolean {
    return this.watchers.has(client)
  }

  add(client: Client, key: Bytes): void {
    const { db } = client
    const keys = this.keys[db.index]!
    if (keys.namesOf(client).has(key)) return
    const { present } = this.watcherOf(client)
    if (db.has(key)) present.push([db, key])
    keys.add(client, key)
  }

  /** Tells that a key was written. Deletions need not be told. */
  noteWrite(database: number, key: Bytes): void {
    if (this.watchers.size > 0) { for (const client of this.keys[database]!.clientsOf(key)) this.invalidate(client) }
  }

  invalidate(client: Client): void {
    this.watcherOf(client).isOutdated = true
  }

  haveChanged(client: Client): boolean {
    const watcher = this.watchers.get(client)
    return watcher !== undefined && (watcher.isOutdated || watcher.present.some(([db, key]) => !db.has(key)))
  }

  clear(client: Client): void {
    if (this.watchers.delete(client)) { for (const keys of this.keys) keys.clear(client) }
  }

  private watcherOf(client: Client): Watcher {
    const watcher = this.watchers.get(client) ?? { isOutdated: false, present: [] }
    this.watchers.set(client, watcher)
    return watcher
  }
}

/** Pops from the first of several lists or sorted sets that has something. */
import type { Database } from "../keyspace/Database.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import type { Reply } from "../protocol/Reply.ts"
import type { Client } from "../state/Client.ts"
import { Wait } from "../state/Command.ts"

export interface Pop {
  readonly type: "list" | "zset"
  readonly keys: ReadonlyArray<Bytes>
  readonly take: (key: Bytes) => Reply
}

export const popFirst = (db: Database, { keys, take, type }: Pop): Reply | undefined => {
  const key = keys.find((one) => db.get(one, type) !== undefined)
  return key === undefined ? undefined : take(key)
}

export const popOrWait = ({ db, resumed }: Client, pop: Pop, deadline: number): Reply | Wait => {
  const isReady = (key: Bytes): boolean => db.getIf(key, pop.type) !== undefined
  // A key that has got another type is no error for a client that was already waiting.
  return popFirst(db, resumed === undefined ? pop : { ...pop, keys: pop.keys.filter(isReady) }) ??
    new Wait(pop.keys, deadline, (key) => isReady(key) ? pop.take(key) : undefined)
}

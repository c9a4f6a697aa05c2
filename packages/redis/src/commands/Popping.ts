/** Pops from the first of several lists or sorted sets that has something. */
import type { Database } from "../keyspace/Database.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import type { Reply } from "../protocol/Reply.ts"
import { Wait } from "./Command.ts"

export interface Pop {
  readonly type: "list" | "zset"
  readonly keys: ReadonlyArray<Bytes>
  readonly take: (key: Bytes) => Reply
}

export const popFirst = (db: Database, { keys, take, type }: Pop): Reply | undefined => {
  const key = keys.find((one) => db.get(one, type) !== undefined)
  return key === undefined ? undefined : take(key)
}

export const popOrWait = (db: Database, pop: Pop, deadline: number): Reply | Wait =>
  popFirst(db, pop) ??
    new Wait(pop.keys, deadline, (key) => db.getIf(key, pop.type) === undefined ? undefined : pop.take(key))

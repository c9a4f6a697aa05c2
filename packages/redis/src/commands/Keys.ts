import type { Database } from "../keyspace/Database.ts"
import { describeEntry } from "../keyspace/ImageWriter.ts"
import { Usage } from "../keyspace/Memory.ts"
import type { Entry, TypeName } from "../keyspace/Values.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { matchesGlob } from "../protocol/Glob.ts"
import { fail, ok, type Reply, status } from "../protocol/Reply.ts"
import type { Client } from "../state/Client.ts"
import {
  allKeys,
  type Args,
  type Definitions,
  emits,
  grows,
  type Handler,
  noFixedKeys,
  reads,
  twoKeys,
  writes
} from "../state/Command.ts"
import { Options } from "./arguments/Options.ts"
import { checkDatabase, syntaxError, toInt32 } from "./arguments/Parsing.ts"
import { scanKeys } from "./Scanning.ts"
import { sort } from "./Sort.ts"

/** There is one encoding for each type here. These are Redis' names for those of large values. */
const encodings: Record<TypeName, string> = {
  string: "raw",
  hash: "hashtable",
  set: "hashtable",
  list: "quicklist",
  zset: "skiplist",
  stream: "stream"
}

const sameObjects = "source and destination objects are the same"

const toDatabase = ({ server }: Client, index: Bytes): Database =>
  server.keyspace.databases[checkDatabase(toInt32(index))]!

const deleteKeys: Handler = ({ db }, keys) => keys.filter((key) => db.delete(key)).length

const rename = (db: Database, [key, toKey]: Args, overwrites: boolean): boolean => {
  if (!db.has(key)) fail("no such key")
  if (key === toKey || (!overwrites && db.has(toKey))) return false
  db.delete(toKey, { isReplaced: true })
  db.change(["rename", key, db.index, toKey])
  db.notify("rename_from", key)
  db.notify("rename_to", toKey)
  return true
}

const copy: Handler = (client, args) => {
  const [key, toKey] = args
  let [target, replaces] = [client.db, false]
  for (const options = new Options(args, 2); options.remaining > 0;) {
    if (options.accept("REPLACE")) replaces = true
    else if (options.accept("DB")) target = toDatabase(client, options.next())
    else syntaxError()
  }
  if (target === client.db && key === toKey) fail(sameObjects)
  const entry = client.db.find(key)
  if (entry === undefined || (!replaces && target.has(toKey))) return 0
  target.delete(toKey, { isReplaced: true })
  for (const effect of describeEntry(entry, toKey)) target.change(effect)
  return 1
}

const flush = (databases: ReadonlyArray<Database>, args: Args): Reply => {
  const options = new Options(args, 0)
  options.acceptAny(["SYNC", "ASYNC"])
  options.end()
  for (const db of databases) if (db.table.entries.size > 0) db.change(["flush"])
  return ok
}

const inspect = (describe: (entry: Entry, client: Client) => Reply): Handler => (client, [key]) => {
  const entry = client.db.peek(key)
  return entry === undefined ? null : describe(entry, client)
}

const measureKey = (entry: Entry): number => {
  const usage = new Usage()
  usage.count(entry, 1)
  return usage.bytes
}

export const keyCommands: Definitions = {
  COPY: grows(-3, copy, twoKeys, emits("copy_to")),
  DBSIZE: reads(1, ({ db }) => db.table.entries.size, "scans", noFixedKeys),
  DEL: writes(-2, deleteKeys, allKeys),
  EXISTS: reads(-2, ({ db }, keys) => keys.filter((key) => db.has(key)).length, allKeys),
  FLUSHALL: writes(-1, ({ server }, args) => flush(server.keyspace.databases, args), noFixedKeys),
  FLUSHDB: writes(-1, ({ db }, args) => flush([db], args), noFixedKeys),
  KEYS: reads(
    2,
    ({ db, server }, [pattern]) => {
      const matching = db.table.entries.names.filter((key) => matchesGlob(pattern, key, server.timeLimit))
      return matching.filter((key) => db.has(key))
    },
    "scans",
    noFixedKeys
  ),
  "MEMORY USAGE": reads(-3, inspect(measureKey)),
  MOVE: writes(3, (client, [key, index]) => {
    const target = toDatabase(client, index)
    if (target === client.db) fail(sameObjects)
    if (!client.db.has(key) || target.has(key)) return 0
    client.db.change(["rename", key, target.index, key])
    client.db.notify("move_from", key)
    target.notify("move_to", key)
    return 1
  }),
  "OBJECT ENCODING": reads(3, inspect((entry) => encodings[entry.type])),
  "OBJECT IDLETIME": reads(3, inspect((entry, { server }) => server.secondsSince(entry.usedAt))),
  "OBJECT REFCOUNT": reads(3, inspect(() => 1)),
  RANDOMKEY: reads(
    1,
    ({ db, server }) => {
      for (const { names } = db.table.entries; names.length > 0;) {
        const key = names[server.pick(names.length)]!
        if (db.has(key)) return key
      }
      return null
    },
    "scans",
    noFixedKeys
  ),
  RENAME: writes(3, ({ db }, args) => {
    rename(db, args, true)
    return ok
  }, twoKeys),
  RENAMENX: writes(3, ({ db }, args) => Number(rename(db, args, false)), twoKeys),
  SCAN: reads(-2, scanKeys, "scans", noFixedKeys),
  SORT: grows(-2, sort({ mayStore: true }), emits("sortstore")),
  SORT_RO: reads(-2, sort({ mayStore: false })),
  SWAPDB: writes(3, ({ server }, args) => {
    const [a, b] = [toInt32(args[0], "invalid first DB index"), toInt32(args[1], "invalid second DB index")]
    if (checkDatabase(a) !== checkDatabase(b)) server.keyspace.databases[a]!.change(["swap", b])
    return ok
  }, noFixedKeys),
  TOUCH: reads(-2, ({ db }, keys) => keys.filter((key) => db.find(key) !== undefined).length, allKeys),
  TYPE: reads(2, ({ db }, [key]) => {
    const entry = db.peek(key)
    return status(entry === undefined ? "none" : entry.type)
  }),
  UNLINK: writes(-2, deleteKeys, allKeys)
}

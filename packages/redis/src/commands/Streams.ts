import type { Database } from "../keyspace/Database.ts"
import { sizeOfEntry } from "../keyspace/Memory.ts"
import type { Stream } from "../keyspace/Stream.ts"
import type { StreamEntry, StreamId } from "../keyspace/StreamBlock.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { checkReplySize, fail, map, nullArray, ok, record, type Reply } from "../protocol/Reply.ts"
import type { Client } from "../state/Client.ts"
import { type Definitions, grows, type Handler, reads, Wait, writes } from "../state/Command.ts"
import { Options } from "./arguments/Options.ts"
import { syntaxError, timeoutAfter, toInteger, wrongArity } from "./arguments/Parsing.ts"
import { formatId, maxId, toBound, toId, toNewIds } from "./arguments/StreamIds.ts"
import { entriesPerBlock, Trimming } from "./StreamTrimming.ts"

const describe = (entry: StreamEntry | undefined): Reply =>
  entry === undefined ? null : [formatId(entry.id), entry.fields]

const requireStream = (db: Database, key: Bytes): Stream => db.get(key, "stream") ?? fail("no such key")

const add: Handler = ({ db, now }, args) => {
  const [key] = args
  const [options, trimming] = [new Options(args, 1), new Trimming()]
  let creates = true
  while (options.remaining > 0) {
    if (options.accept("NOMKSTREAM")) creates = false
    else if (!trimming.accept(options)) break
  }
  const [min, max] = toNewIds(options.remaining > 0 ? options.next() : "*", now)
  trimming.check({ required: false })
  if (options.remaining === 0 || options.remaining % 2 !== 0) wrongArity("xadd")
  if (max === 0n) fail("The ID specified in XADD must be greater than 0-0")
  const stream = db.get(key, "stream")
  if (stream === undefined && !creates) return null
  const lastId = stream?.history.lastId ?? 0n
  if (lastId === maxId) fail("The stream has exhausted the last possible ID, unable to add more items")
  if (lastId >= max) fail("The ID specified in XADD is equal or smaller than the target stream top item")
  const id = min > lastId ? min : lastId + 1n
  db.change(["appendEntry", key, id, options.take()])
  trimming.apply(db, key)
  return formatId(id)
}

const deleteEntries: Handler = ({ db }, [key, ...ids]) => {
  const stream = db.get(key, "stream")
  if (stream === undefined) return 0
  const before = stream.size
  for (const id of ids.map((text) => toId(text))) {
    const index = stream.countBelow(id)
    if (stream.at(index)?.id !== id) continue
    db.change(["removeEntries", key, index, 1])
    const { added, lastId, maxDeletedId } = stream.history
    if (id > maxDeletedId) db.change(["setHistory", key, lastId, id, added])
  }
  return before - stream.size
}

const readRange = ({ reversed }: { reversed: boolean }): Handler => ({ db }, args) => {
  const [first, last] = [toBound(args[reversed ? 2 : 1], "start"), toBound(args[reversed ? 1 : 2], "end")]
  const options = new Options(args, 3)
  let count = Infinity
  while (options.accept("COUNT")) count = toInteger(options.next())
  options.end()
  const stream = db.get(args[0], "stream")
  if (stream === undefined) return []
  if (count <= 0) return nullArray
  const [start, end] = [stream.countBelow(first), stream.countBelow(last + 1n)]
  if (reversed) return stream.slice(Math.max(start, end - count), end).reverse().map(describe)
  return stream.slice(start, Math.min(end, start + count)).map(describe)
}

/** A stream, and the id after which `XREAD` reads it. */
interface Position {
  readonly key: Bytes
  readonly after: StreamId
}

const parsePositions = ({ db, resumed }: Client, options: Options): Array<Position> => {
  if (options.remaining % 2 !== 0) {
    fail("Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.")
  }
  return options.take(options.remaining / 2).map((key) => {
    const stream = resumed === undefined ? db.get(key, "stream") : undefined
    return { key, after: options.accept("$") ? stream?.history.lastId ?? 0n : toId(options.next()) }
  })
}

const read: Handler = (client, args) => {
  const { db, isScript, now, protocol } = client
  const options = new Options(args, 0)
  let count = 0
  let deadline: number | undefined
  while (!options.accept("STREAMS", 1)) {
    if (options.accept("COUNT")) count = Math.max(toInteger(options.next()), 0)
    else if (!options.accept("BLOCK", 1)) syntaxError()
    else if (isScript) fail("XREAD command is not allowed with BLOCK option from scripts")
    else deadline = timeoutAfter(toInteger(options.next(), "timeout is not an integer or out of range"), now)
  }
  const positions = parsePositions(client, options)
  const readAll = (some: ReadonlyArray<Position>): Reply | undefined => {
    let bytes = 0
    const found = some.flatMap(({ after, key }) => {
      const stream = db.getIf(key, "stream")
      const start = stream === undefined ? 0 : stream.countBelow(after + 1n)
      const entries = stream?.slice(start, start + (count || Infinity)) ?? []
      for (const entry of entries) checkReplySize(bytes += sizeOfEntry(entry), client.maxReplyBytes)
      return entries.length === 0 ? [] : [[key, entries.map(describe)]]
    })
    return found.length === 0 ? undefined : protocol === 3 ? map(found.flat()) : found
  }
  const reply = readAll(positions)
  if (reply !== undefined || deadline === undefined) return reply ?? nullArray
  const keys = positions.map(({ key }) => key)
  const wait = new Wait(keys, deadline, (key) => readAll([positions[keys.indexOf(key)]!]))
  wait.request = ["XREAD", ...args.slice(0, -keys.length), ...positions.map(({ after }) => formatId(after))]
  return wait
}

const setId: Handler = ({ db }, args) => {
  const lastId = toId(args[1])
  const refuse = (bound: string): never => fail(`The ID specified in XSETID is smaller than ${bound}`)
  let added: number | undefined
  let maxDeletedId = 0n
  for (const options = new Options(args, 2); options.remaining > 0;) {
    if (options.accept("ENTRIESADDED")) added = toInteger(options.next())
    else if (options.accept("MAXDELETEDID")) maxDeletedId = toId(options.next())
    else syntaxError()
    if (added !== undefined && added < 0) fail("entries_added must be positive")
    if (lastId < maxDeletedId) refuse("the provided max_deleted_entry_id")
  }
  const stream = requireStream(db, args[0])
  const { history, size } = stream
  if (lastId < (stream.at(size - 1)?.id ?? 0n)) refuse("the target stream top item")
  if ((added ?? size) < size) fail("The entries_added specified in XSETID is smaller than the target stream length")
  db.change(["setHistory", args[0], lastId, maxDeletedId || history.maxDeletedId, added ?? history.added])
  return ok
}

const describeStream: Handler = ({ db }, args) => {
  const stream = requireStream(db, args[0])
  const options = new Options(args, 1)
  const isFull = options.accept("FULL")
  const count = isFull && options.remaining === 2 && options.accept("COUNT") ? toInteger(options.next()) : -1
  if (options.remaining > 0) fail("unknown subcommand or wrong number of arguments for 'STREAM'. Try XINFO HELP.")
  const blocks = Math.ceil(stream.size / entriesPerBlock)
  return record({
    "length": stream.size,
    "radix-tree-keys": blocks,
    "radix-tree-nodes": blocks + 1,
    "last-generated-id": formatId(stream.history.lastId),
    "max-deleted-entry-id": formatId(stream.history.maxDeletedId),
    "entries-added": stream.history.added,
    "recorded-first-entry-id": formatId(stream.at(0)?.id ?? 0n),
    ...(isFull
      ? { "entries": stream.slice(0, count < 0 ? 10 : count || Infinity).map(describe), "groups": [] }
      : { "groups": 0, "first-entry": describe(stream.at(0)), "last-entry": describe(stream.at(stream.size - 1)) })
  })
}

export const streamCommands: Definitions = {
  XADD: grows(-5, add),
  XDEL: writes(-3, deleteEntries),
  "XINFO GROUPS": reads(3, ({ db }, [key]) => {
    requireStream(db, key)
    return []
  }),
  "XINFO STREAM": reads(-3, describeStream),
  XLEN: reads(2, ({ db }, [key]) => db.sizeOf(key, "stream")),
  XRANGE: reads(-4, readRange({ reversed: false })),
  XREAD: reads(-4, read),
  XREVRANGE: reads(-4, readRange({ reversed: true })),
  XSETID: grows(-3, setId),
  XTRIM: writes(-4, ({ db }, args) => {
    const trimming = new Trimming()
    for (const options = new Options(args, 1); options.remaining > 0;) if (!trimming.accept(options)) syntaxError()
    trimming.check({ required: true })
    return trimming.apply(db, args[0])
  })
}

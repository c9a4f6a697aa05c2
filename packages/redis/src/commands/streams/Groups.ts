/** `XGROUP`, and how consumers get and acknowledge entries. */
import { unknownCount } from "../../keyspace/Groups.ts"
import type { StreamId } from "../../keyspace/StreamBlock.ts"
import { fail, nullArray, ok, type Reply, ReplyError } from "../../protocol/Reply.ts"
import type { Client } from "../../state/Client.ts"
import {
  type Args,
  type Definitions,
  grows,
  type Handler,
  noFixedKeys,
  reads,
  Wait,
  writes
} from "../../state/Command.ts"
import { Options } from "../arguments/Options.ts"
import { toInteger, wrongSubcommand } from "../arguments/Parsing.ts"
import { formatId, maxId, toId } from "../arguments/StreamIds.ts"
import { autoClaim, claim, listPending } from "./Claims.ts"
import { GroupOnKey, noGroup } from "./GroupOnKey.ts"
import { countNextRead } from "./Lag.ts"
import { describeEntry, describeFound, EntryReader, type Found, parseReading, type Reading } from "./Reading.ts"

/** A client that has waited gets at most so many entries, unless it has given a `COUNT`. */
const entriesAfterWait = 1000

const requireKey = (): never =>
  fail(
    "The XGROUP subcommand requires the key to exist. " +
      "Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically."
  )

const requireGroup = (client: Client, [key, name]: Args): GroupOnKey =>
  GroupOnKey.find(client, key, name) ??
    (client.db.has(key) ? noGroup(`No such consumer group '${name}' for key name '${key}'`) : requireKey())

const parseOptions = (args: Args, subcommand: "CREATE" | "SETID"): { createsKey: boolean; entriesRead: number } => {
  const parsed = { createsKey: false, entriesRead: unknownCount }
  for (const options = new Options(args, 3); options.remaining > 0;) {
    if (subcommand === "CREATE" && options.accept("MKSTREAM")) parsed.createsKey = true
    else if (!options.accept("ENTRIESREAD", 1)) wrongSubcommand("XGROUP", subcommand)
    else parsed.entriesRead = Math.min(toInteger(options.next()), Number.MAX_SAFE_INTEGER)
    if (parsed.entriesRead < unknownCount) fail("value for ENTRIESREAD must be positive or -1")
  }
  return parsed
}

const create: Handler = ({ db }, args) => {
  const [key, name, id] = args
  const { createsKey, entriesRead } = parseOptions(args, "CREATE")
  const stream = db.get(key, "stream")
  if (stream === undefined && !createsKey) requireKey()
  const lastId = id === "$" ? stream?.history.lastId ?? 0n : toId(id)
  if (stream?.groups?.has(name) === true) throw new ReplyError("BUSYGROUP Consumer Group name already exists")
  if (stream === undefined) db.change(["setHistory", key, 0n, 0n, 0])
  db.change(["setGroup", key, name, lastId, entriesRead])
  db.notify("xgroup-create", key)
  return ok
}

const setId: Handler = (client, args) => {
  const { entriesRead } = parseOptions(args, "SETID")
  const [found, id] = [requireGroup(client, args), args[2]]
  found.moveTo(id === "$" ? found.stream.history.lastId : id === "-" ? 0n : id === "+" ? maxId : toId(id), entriesRead)
  client.db.notify("xgroup-setid", found.key)
  return ok
}

const destroy: Handler = ({ db }, [key, name]) => {
  if ((db.get(key, "stream") ?? requireKey()).groups?.has(name) !== true) return 0
  db.change(["deleteGroup", key, name])
  db.notify("xgroup-destroy", key)
  return 1
}

const createConsumer: Handler = (client, args) => {
  const found = requireGroup(client, args)
  if (found.group.consumers.has(args[2])) return 0
  found.meet(args[2])
  return 1
}

const deleteConsumer: Handler = (client, args) => {
  const [key, group, name] = args
  const found = requireGroup(client, args)
  const pending = found.group.consumers.get(name)?.pending.slice()
  if (pending === undefined) return 0
  for (const one of pending) found.acknowledge(one)
  client.db.change(["deleteConsumer", key, group, name])
  client.db.notify("xgroup-delconsumer", key)
  return pending.length
}

const hasNewEntries = ({ group, stream }: GroupOnKey): boolean => stream.countBelow(group.lastId + 1n) < stream.size

const readNew = (found: GroupOnKey, { awaitsAck, consumer, count }: Reading, reader: EntryReader): Array<Found> => {
  const { group, key, stream } = found
  const entries = reader.readAfter(stream, group.lastId, count)
  if (entries.length === 0) return []
  found.meet(consumer!)
  found.moveTo(entries.at(-1)!.id, entries.reduce((read, { id }) => countNextRead(stream, read, id), group.entriesRead))
  if (awaitsAck) { for (const { id } of entries) found.assign(id, consumer!, 1) }
  return [[key, entries.map(describeEntry)]]
}

/** Delivers the consumer's pending entries again. One that was deleted has no fields. */
const readAgain = (found: GroupOnKey, { consumer, count }: Reading, reader: EntryReader, after: StreamId): Found => {
  found.meet(consumer!)
  const { pending } = found.group.consumers.get(consumer!)!
  const start = pending.countBelow(after + 1n)
  const entries = pending.slice(start, start + count).map(({ deliveries, id }): Reply => {
    const entry = reader.find(found.stream, id)
    if (entry === undefined) return [formatId(id), nullArray]
    found.assign(id, consumer!, deliveries + 1)
    return describeEntry(entry)
  })
  return [found.key, entries]
}

const awaitEntries = (client: Client, reading: Reading, deadline: number): Wait => {
  const { db } = client
  const keys = reading.streams.map(([key]) => key)
  const count = reading.count === Infinity ? entriesAfterWait : reading.count
  const wait = new Wait(keys, deadline, (key) => {
    const found = db.getIf(key, "stream") && GroupOnKey.find(client, key, reading.group!)
    if (found === undefined || !hasNewEntries(found)) return undefined
    if (reading.awaitsAck) found.admit(reading.consumer!)
    return describeFound(client, readNew(found, { ...reading, count }, new EntryReader(client)))
  })
  wait.findLoss = () => {
    const values = keys.map((key) => db.table.entries.get(key)?.value)
    const streams = values.flatMap((value) => typeof value === "object" && value.type === "stream" ? value : [])
    if (streams.length < keys.length) return new ReplyError("UNBLOCKED the stream key no longer exists")
    if (streams.every(({ groups }) => groups?.has(reading.group!) === true)) return undefined
    return new ReplyError("NOGROUP the consumer group this client was blocked on no longer exists")
  }
  return wait
}

const meaninglessId = "The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this " +
  "consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty " +
  "result set."

const readGroup: Handler = (client, args) => {
  const reading = parseReading(client, args, "XREADGROUP")
  const name = reading.group ?? fail("Missing GROUP option for XREADGROUP")
  const sources = reading.streams.map(([key, id]) => {
    const found = GroupOnKey.require(client, key, name, " in XREADGROUP with GROUP option")
    return { found, after: id === ">" ? maxId : id === "$" ? fail(meaninglessId) : toId(id) }
  })
  for (const { after, found } of sources) {
    const isNew = !found.group.consumers.has(reading.consumer!)
    if (after === maxId ? (reading.awaitsAck || isNew) && hasNewEntries(found) : isNew) found.admit(reading.consumer!)
  }
  const reader = new EntryReader(client)
  const all = sources.flatMap(({ after, found }) =>
    after === maxId ? readNew(found, reading, reader) : [readAgain(found, reading, reader, after)]
  )
  const { deadline } = reading
  return describeFound(client, all) ?? (deadline === undefined ? nullArray : awaitEntries(client, reading, deadline))
}

const acknowledge: Handler = (client, [key, name, ...texts]) => {
  const found = GroupOnKey.find(client, key, name)
  if (found === undefined) return 0
  const { pending } = found.group
  const before = pending.size
  for (const id of texts.map((text) => toId(text))) {
    const one = pending.find(id)
    if (one !== undefined) found.acknowledge(one)
  }
  return before - pending.size
}

/** Reading and claiming do not count as growth, so that a stream can be drained when the memory is full. */
export const groupCommands: Definitions = {
  XACK: writes(-4, acknowledge),
  XAUTOCLAIM: writes(-6, autoClaim),
  XCLAIM: writes(-6, claim),
  "XGROUP CREATE": grows(-5, create),
  "XGROUP CREATECONSUMER": grows(5, createConsumer),
  "XGROUP DELCONSUMER": writes(5, deleteConsumer),
  "XGROUP DESTROY": writes(4, destroy),
  "XGROUP SETID": writes(-5, setId),
  XPENDING: reads(-3, listPending),
  XREADGROUP: writes(-7, readGroup, "waitsToPop", noFixedKeys)
}

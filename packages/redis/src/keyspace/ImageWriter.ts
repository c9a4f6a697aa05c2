import type { Bytes } from "../protocol/Bytes.ts"
import { type Effect, noDeadline } from "./Effect.ts"
import { EffectWriter, type Recorded } from "./EffectCodec.ts"
import { type Group, listByName } from "./Groups.ts"
import { isSmall, pack, unpack } from "./Packing.ts"
import { RecencyWriter } from "./Recency.ts"
import { unpackEntries } from "./StreamBlock.ts"
import { type Entry, isCollection } from "./Values.ts"

function* generate<Item>(
  items: ReadonlyArray<Item>,
  toEffect: (item: Item, index: number) => Effect,
  last: ReadonlyArray<Effect>
): Generator<Effect> {
  for (let i = 0; i < items.length; i++) yield toEffect(items[i]!, i)
  yield* last
}

function* describeStream(key: Bytes, blocks: ReadonlyArray<Bytes>, last: Array<Iterable<Effect>>): Generator<Effect> {
  for (const block of blocks) for (const { fields, id } of unpackEntries(block)) yield ["appendEntry", key, id, fields]
  for (const effects of last) yield* effects
}

const describeGroup = (
  key: Bytes,
  { consumers, entriesRead, lastId, name, pending }: Group
): Array<Iterable<Effect>> => [
  [["setGroup", key, name, lastId, entriesRead]],
  listByName(consumers).map((one): Effect => ["setConsumer", key, name, one.name, one.seenAt]),
  generate(
    pending.slice(),
    (one) => ["setPending", key, name, one.id, one.consumer.name, one.deliveredAt, one.deliveries],
    []
  )
]

/** The effects that build an entry, as it is now, under `key`. Only references are copied at once, which is fast. */
export const describeEntry = ({ deadline, type, value: held }: Entry, key: Bytes): Iterable<Effect> => {
  const value = typeof held === "string" && type !== "string" ? unpack(type, held) : held
  const last: Array<Effect> = deadline === noDeadline ? [] : [["setDeadline", key, deadline]]
  if (typeof value === "string" || value.type === "string") return [["setString", key, value.slice()], ...last]
  switch (value.type) {
    case "hash": {
      const values = value.values.slice()
      return generate(value.names.slice(), (field, i) => ["setField", key, field, values[i]!], last)
    }
    case "set":
      return generate(value.names.slice(), (member) => ["addMember", key, member], last)
    case "zset":
      return generate(value.values.slice(), ({ member, score }) => ["setScore", key, member, score], last)
    case "list":
      return generate(value.slice(), (item, i) => ["insertItem", key, i, item], last)
    case "stream": {
      const { added, lastId, maxDeletedId } = value.history
      last.unshift(["setHistory", key, lastId, maxDeletedId, added])
      const groups = listByName(value.groups).flatMap((group) => describeGroup(key, group))
      return describeStream(key, value.copyBlocks(), [last, ...groups])
    }
  }
}

/** What an entry is now, in as little memory as possible, since all keys may change during one image. */
const copyEntry = (entry: Entry): Entry | Iterable<Effect> => {
  const { value } = entry
  if (typeof value === "string") return { ...entry }
  const isPackable = isCollection(value) && isSmall(value.size, value.contentBytes)
  return isPackable ? { ...entry, value: pack(value) } : describeEntry(entry, entry.key)
}

/** Writes the key space of one moment as effects, in slices. An entry that changes before its turn is copied first. */
export class ImageWriter {
  readonly recency: RecencyWriter
  private readonly number: number
  private readonly preserved = new Map<Entry, Entry | Iterable<Effect>>()
  private readonly writer = new EffectWriter()
  private steps: Iterator<void> | undefined

  /** It empties the arrays. All their entries have an `image` below `number`, and later ones must not. */
  constructor(number: number, databases: ReadonlyArray<Array<Entry>>, others: ReadonlyArray<Recorded>) {
    this.number = number
    this.recency = new RecencyWriter(databases)
    this.steps = this.writeAll(databases, others)
  }

  get isOpen(): boolean {
    return this.steps !== undefined
  }

  /** Must be called before an entry or its value changes. */
  preserve(entry: Entry): void {
    if (!this.isOpen || entry.image >= this.number) return
    entry.image = this.number
    this.preserved.set(entry, copyEntry(entry))
  }

  next(bytes: number): Uint8Array | undefined {
    while (this.steps !== undefined && this.writer.length < bytes) if (this.steps.next().done === true) this.cancel()
    return this.writer.take()
  }

  cancel(): void {
    this.steps = undefined
    this.preserved.clear()
  }

  private *writeAll(
    databases: ReadonlyArray<Array<Entry | undefined>>,
    others: ReadonlyArray<Recorded>
  ): Generator<void> {
    for (const other of others) yield this.writer.write(0, other)
    for (const [database, entries] of databases.entries()) {
      for (let i = 0; i < entries.length; i++) {
        const entry = entries[i]!
        this.recency.add(database, i, entry)
        const copy = this.preserved.get(entry) ?? entry
        // A key that has been deleted or replaced must not stay in memory until the image ends.
        entries[i] = undefined
        this.preserved.delete(entry)
        entry.image = this.number
        for (const effect of "key" in copy ? describeEntry(copy, copy.key) : copy) {
          yield this.writer.write(database, effect)
        }
      }
    }
  }
}

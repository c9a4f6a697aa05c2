import type { Bytes } from "../protocol/Bytes.ts"
import { type Effect, noDeadline } from "./Effect.ts"
import { EffectWriter, type Recorded } from "./EffectCodec.ts"
import type { Entry } from "./KeyTable.ts"

function* generate<Item>(
  items: ReadonlyArray<Item>,
  toEffect: (item: Item, index: number) => Effect,
  last: ReadonlyArray<Effect>
): Generator<Effect> {
  for (let i = 0; i < items.length; i++) yield toEffect(items[i]!, i)
  yield* last
}

/** The effects that build an entry, as it is now, under `key`. Only references are copied at once, which is fast. */
export const describeEntry = ({ deadline, value }: Entry, key: Bytes): Iterable<Effect> => {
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
      return generate(value.slice(), ({ fields, id }) => ["appendEntry", key, id, fields], last)
    }
  }
}

/** Writes the key space of one moment as effects, in slices. An entry that changes before its turn is copied first. */
export class ImageWriter {
  private readonly number: number
  private readonly preserved = new Map<Entry, Iterable<Effect>>()
  private readonly writer = new EffectWriter()
  private steps: Iterator<void> | undefined

  /** It keeps the arrays. All their entries have an `image` below `number`, and later ones must not. */
  constructor(number: number, databases: ReadonlyArray<ReadonlyArray<Entry>>, others: ReadonlyArray<Recorded>) {
    this.number = number
    this.steps = this.writeAll(databases, others)
  }

  get isOpen(): boolean {
    return this.steps !== undefined
  }

  /** Must be called before an entry or its value changes. */
  preserve(entry: Entry): void {
    if (this.isOpen && entry.image < this.number) this.preserved.set(entry, this.describe(entry))
  }

  next(bytes: number): Uint8Array | undefined {
    while (this.steps !== undefined && this.writer.length < bytes) if (this.steps.next().done === true) this.cancel()
    return this.writer.take()
  }

  cancel(): void {
    this.steps = undefined
    this.preserved.clear()
  }

  private describe(entry: Entry): Iterable<Effect> {
    entry.image = this.number
    return describeEntry(entry, entry.key)
  }

  private *writeAll(databases: ReadonlyArray<ReadonlyArray<Entry>>, others: ReadonlyArray<Recorded>): Generator<void> {
    for (const other of others) yield this.writer.write(0, other)
    for (const [database, entries] of databases.entries()) {
      for (const entry of entries) {
        for (const effect of this.preserved.get(entry) ?? this.describe(entry)) {
          yield this.writer.write(database, effect)
        }
        this.preserved.delete(entry)
      }
    }
  }
}

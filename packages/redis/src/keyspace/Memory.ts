/** Estimates of the bytes that V8 needs. Their sum is `used_memory`, and is the same on every replica. */
import type { Bytes } from "../protocol/Bytes.ts"
import type { Effect } from "./Effect.ts"
import type { StreamEntry, TypeName } from "./Values.ts"

const emptyValueBytes: Record<TypeName, number> = { string: 0, hash: 240, set: 240, list: 200, zset: 440, stream: 280 }

export const sizeOfKey = (key: Bytes, type: TypeName): number => 160 + key.length + emptyValueBytes[type]
export const sizeOfField = (field: Bytes, value: Bytes): number => 64 + field.length + value.length
export const sizeOfMember = (member: Bytes): number => 56 + member.length
export const sizeOfScored = (member: Bytes): number => 112 + member.length
export const sizeOfItem = (item: Bytes): number => 24 + item.length
export const sizeOfScript = (source: Bytes): number => 1024 + source.length

export const sizeOfEntry = ({ fields }: Pick<StreamEntry, "fields">): number =>
  fields.reduce((sum, field) => sum + sizeOfItem(field), 112)

/** What an effect counts toward the limit of one command. */
export const sizeOfEffect = (effect: Effect): number => {
  let size = 96
  for (let i = 1; i < effect.length; i++) {
    const field = effect[i]
    if (typeof field === "string") size += field.length
    else if (Array.isArray(field)) size += sizeOfEntry({ fields: field })
  }
  return size
}

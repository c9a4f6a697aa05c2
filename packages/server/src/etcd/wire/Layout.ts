/** The table of messages, arranged for codecs. */
import { type EnumName, enums, type MessageName, messages, type Scalar } from "./Messages.ts"

export interface Field {
  readonly name: string
  readonly number: number
  readonly kind: Scalar | "enum" | "message"
  readonly isRepeated: boolean
  readonly isOneOf: boolean
  /** True if its bytes follow their length, false for a varint. */
  readonly isDelimited: boolean
  /** The names of an enum's values. */
  readonly names: ReadonlyArray<string> | null
  readonly message: Layout | null
}

export interface Layout {
  /** In the order of their numbers. */
  readonly fields: Array<Field>
  readonly byNumber: Array<Field | undefined>
  /** The message without any field. */
  readonly blank: Record<string, unknown>
}

/** The default of each repeated field. It is shared, so a decoder replaces it before it adds an element. */
export const noElements: ReadonlyArray<unknown> = Object.freeze([])
const noBytes = new Uint8Array(0)

const chooseDefault = ({ isOneOf, isRepeated, kind }: Field): unknown => {
  if (isRepeated) return noElements
  if (isOneOf || kind === "message") return undefined
  return kind === "bytes" ? noBytes : kind === "string" ? "" : kind === "bool" ? false : 0
}

type Row = readonly [number, Scalar | EnumName | MessageName, ("repeated" | "oneof")?]

const arrange = (table: Record<MessageName, Record<string, Row>>): Record<MessageName, Layout> => {
  const names = Object.keys(table) as Array<MessageName>
  // Messages refer to each other, so all exist before any has fields.
  const all = Object.fromEntries(names.map((name): [string, Layout] => [name, { fields: [], byNumber: [], blank: {} }]))
  for (const owner of names) {
    const layout = all[owner]!
    for (const [name, [number, type, mode]] of Object.entries(table[owner])) {
      const kind = type in enums ? "enum" : type in all ? "message" : type as Scalar
      const field: Field = {
        name,
        number,
        kind,
        isRepeated: mode === "repeated",
        isOneOf: mode === "oneof",
        isDelimited: kind === "message" || kind === "bytes" || kind === "string",
        names: kind === "enum" ? enums[type as EnumName] : null,
        message: all[type] ?? null
      }
      layout.fields.push(layout.byNumber[number] = field)
      layout.blank[name] = chooseDefault(field)
    }
  }
  return all as Record<MessageName, Layout>
}

export const layouts: Readonly<Record<MessageName, Layout>> = arrange(messages)

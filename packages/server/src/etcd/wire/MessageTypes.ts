/** The types of the messages, derived from their table. */
import type { EnumName, MessageName, messages } from "./Messages.ts"

type Fields<Name extends MessageName> = typeof messages[Name]

/** A number if it is a safe integer, else a bigint. */
export type Int64 = number | bigint

/** An enum is its number, which may be unknown. */
type Plain<Type> = Type extends "bool" ? boolean
  : Type extends "string" ? string
  : Type extends "id" | "uint64" ? Int64
  : Type extends "uint32" | "int64" | EnumName ? number
  : never

type ReceivedValue<Type> = Type extends MessageName ? Received<Type> : Type extends "bytes" ? Uint8Array : Plain<Type>

type ReceivedField<Field> = Field extends readonly [number, infer Type, "repeated"] ? ReadonlyArray<ReceivedValue<Type>>
  : Field extends readonly [number, infer Type, "oneof"] ? ReceivedValue<Type> | undefined
  : Field extends readonly [number, infer Type] ? ReceivedValue<Type> | (Type extends MessageName ? undefined : never)
  : never

/** A decoded message. An absent field has its default; an absent message, or member of a oneof, is undefined. */
export type Received<Name extends MessageName> = {
  readonly [Key in keyof Fields<Name>]: ReceivedField<Fields<Name>[Key]>
}

/** Text is sent as its UTF-8 bytes. A message may be given as its encoded bytes. */
type SentValue<Type> = Type extends MessageName ? Sent<Type> | Uint8Array
  : Type extends "bytes" ? Uint8Array | string
  : Plain<Type>

type SentField<Field> = Field extends readonly [number, infer Type, "repeated"] ? ReadonlyArray<SentValue<Type>>
  : Field extends readonly [number, infer Type, ...ReadonlyArray<string>] ? SentValue<Type>
  : never

/** A message to encode. Each field is optional. */
export type Sent<Name extends MessageName> = {
  readonly [Key in keyof Fields<Name>]?: SentField<Fields<Name>[Key]> | undefined
}

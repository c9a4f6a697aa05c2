/** Messages of etcd with values at the edges of their types. */
import type { Field, Layout } from "../../../src/etcd/wire/Layout.ts"
import type { Message } from "../Etcd.ts"

const samples: Record<Exclude<Field["kind"], "message">, ReadonlyArray<unknown>> = {
  bool: [true],
  enum: [1],
  bytes: [Buffer.from([0, 255]), Buffer.alloc(128, 1), Buffer.alloc(20_000, 2)],
  string: ["a", "\ufeffné😀"],
  uint32: [1, 2 ** 32 - 1],
  int64: [1, 127, 128, -1, 2 ** 31, 2 ** 49 - 1, 2 ** 49, Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER],
  id: [5, -1, Number.MAX_SAFE_INTEGER, 2n ** 53n, 2n ** 63n - 1n, -(2n ** 63n)],
  uint64: [7, 2 ** 52 + 1, 2n ** 64n - 1n]
}

/** A message with all fields that both sides know, and one member of its oneof. */
export const fill = (layout: Layout, round: number, depth = 0): Message => {
  const choices = layout.fields.filter(({ isOneOf }) => isOneOf)
  const chosen = choices[(round + depth) % choices.length]
  const pick = ({ kind, message }: Field, at: number): unknown =>
    kind === "message" ? fill(message!, at, depth + 1) : samples[kind][at % samples[kind].length]
  const fields = layout.fields.filter((field) =>
    !newer.has(field.name) && (!field.isOneOf || field === chosen) && (depth < 4 || field.kind !== "message")
  )
  return Object.fromEntries(fields.map((field) => [
    field.name,
    field.isRepeated ? [pick(field, round), pick(field, round + 1)] : pick(field, round)
  ]))
}

/** The fields that came after the definitions of `etcd3`. */
const newer: ReadonlySet<string> = new Set(["hash_revision"])

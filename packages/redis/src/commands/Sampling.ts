/** The random picks of `HRANDFIELD`, `SRANDMEMBER`, `ZRANDMEMBER` and `SPOP`. */
import type { ValueTypes } from "../keyspace/Values.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { maxInt64 } from "../protocol/Numbers.ts"
import { fail, pairs, type Reply } from "../protocol/Reply.ts"
import type { Client } from "../state/Client.ts"
import type { Handler } from "../state/Command.ts"
import { Options } from "./arguments/Options.ts"
import { syntaxError, toBetween } from "./arguments/Parsing.ts"

const maxRepeatedPicks = 1024 * 1024

/** Picks different names, or, if the count is negative, names that may repeat. */
export const sample = ({ server }: Client, names: ReadonlyArray<Bytes>, count: number): Array<Bytes> => {
  if (count >= names.length || names.length === 0) return names.slice()
  if (count < -maxRepeatedPicks) fail("value is out of range")
  if (count < 0) return Array.from({ length: -count }, () => names[server.pick(names.length)]!)
  // Floyd's algorithm draws one number for each pick.
  const picked = new Set<Bytes>()
  for (let last = names.length - count; last < names.length; last++) {
    const name = names[server.pick(last + 1)]!
    picked.add(picked.has(name) ? names[last]! : name)
  }
  return [...picked]
}

/** Handles `key [count [option]]`, where the option asks for the values too. */
export const randomMembers = <Type extends "hash" | "set" | "zset">(
  type: Type,
  values?: { readonly option: string; readonly get: (value: ValueTypes[Type], name: Bytes) => Reply }
): Handler =>
(client, args) => {
  if (args.length === 1) return sample(client, client.db.get(args[0], type)?.names ?? [], 1)[0] ?? null
  if (values === undefined && args.length > 2) syntaxError()
  const count = toBetween(args[1], -maxInt64, maxInt64)
  const options = new Options(args, 2)
  const withValues = values !== undefined && options.accept(values.option)
  options.end()
  if (withValues && Math.abs(count) >= 2 ** 62) fail("value is out of range")
  const value = client.db.get(args[0], type)
  if (value === undefined) return []
  const names = sample(client, value.names, count)
  return withValues ? pairs(names.map((name) => [name, values.get(value, name)]), client.protocol) : names
}

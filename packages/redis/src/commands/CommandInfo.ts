/** What `COMMAND` tells clients about the table. */
import { type Reply, set, status } from "../protocol/Reply.ts"
import type { Access, Command } from "../state/Command.ts"

type KeyPositions = readonly [first: number, last: number, step: number]

const noFixedKeys: KeyPositions = [0, 0, 0]

/** The commands that use keys, and whose first argument is not their only key at a fixed position. */
const unusualKeys: ReadonlyArray<readonly [RegExp, KeyPositions]> = [
  [/^(del|exists|mget|touch|unlink|watch|s(diff|inter|union)(store)?)$/, [1, -1, 1]],
  [/^(copy|lcs|rename(nx)?|smove|b?lmove|b?rpoplpush|zrangestore)$/, [1, 2, 1]],
  [/^(b[lr]pop|bzpop(min|max))$/, [1, -2, 1]],
  [/^mset(nx)?$/, [1, -1, 2]],
  [/^bitop$/, [2, -1, 1]],
  [/^(b?[lz]mpop|[sz]intercard|z(diff|inter|union)|xread)$/, noFixedKeys],
  [/^(dbsize|flush(all|db)|keys|randomkey|scan|swapdb|script\|exists)$/, noFixedKeys]
]

const accessFlags: Partial<Record<Access, ReadonlyArray<string>>> = {
  reads: ["readonly"],
  writes: ["write"],
  grows: ["write", "denyoom"]
}

const findKeys = ({ access, name, words }: Command): KeyPositions =>
  access in accessFlags ? unusualKeys.find(([names]) => names.test(name))?.[1] ?? [words, words, 1] : noFixedKeys

/** The names without subcommands. */
export const listFamilies = (commands: ReadonlyArray<Command>): Array<string> => [
  ...new Set(commands.map(({ name }) => name.split("|")[0]!))
]

export const describeCommand = (commands: ReadonlyArray<Command>, name: string): Reply => {
  const command = commands.find((one) => one.name === name)
  const subcommands = commands.filter((one) => one.words > 1 && one.name.startsWith(`${name}|`))
  const details = [set([]), set([]), set([]), subcommands.map((one) => describeCommand([one], one.name))]
  if (command === undefined) return subcommands.length === 0 ? null : [name, -2, set([]), ...noFixedKeys, ...details]
  const flags = [...accessFlags[command.access] ?? [], ...command.flags.includes("noScript") ? ["noscript"] : []]
  return [name, command.arity, set(flags.map(status)), ...findKeys(command), ...details]
}

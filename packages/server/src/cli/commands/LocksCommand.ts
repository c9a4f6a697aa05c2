/** `locks`: who holds each lock, and who waits. */
import type { DistKvClient } from "@distkv/client"
import { type DescribedContender, findLocks, type ListedLock, locksPrefix } from "@distkv/core/internal"
import { type Duration, Effect, Stream } from "effect"
import { Argument, Command } from "effect/cli"
import { clientOptions } from "../Connection.ts"
import { endpoints, Json, timeout } from "../Flags.ts"
import { printJson, printLine, table, whileOutputIsOpen } from "../Output.ts"
import { escapeField } from "../streams/Escaping.ts"

/** The parts of `prefix` that the caller may read. If there are none, the node refuses the whole, and says why. */
const narrowToRights = Effect.fnUntraced(function*(
  store: typeof DistKvClient.Service,
  prefix: string,
  timeout: Duration.Input | undefined
) {
  const { prefixes } = yield* store.tokens.whoami({ timeout })
  const below = [...new Set(prefixes)].filter((allowed) => allowed.startsWith(prefix))
  return below.length === 0 || prefixes.some((allowed) => prefix.startsWith(allowed))
    ? [prefix]
    : below.filter((one) => !below.some((other) => other !== one && one.startsWith(other))).sort()
})

const toJson = ({ holder, key, lease, token }: DescribedContender) => ({
  key,
  lease: String(lease),
  token: String(token),
  holder
})

const toRow = (name: string, state: string, { holder, lease, token }: DescribedContender): ReadonlyArray<string> => [
  escapeField(name),
  state,
  escapeField(holder?.host ?? "unknown"),
  String(holder?.pid ?? "-"),
  holder?.requestedAt ?? "-",
  String(token),
  String(lease)
]

const toLines = (locks: ReadonlyArray<ListedLock>): ReadonlyArray<string> =>
  locks.length === 0 ? [] : table([
    ["NAME", "STATE", "HOST", "PID", "REQUESTED", "TOKEN", "LEASE"],
    ...locks.flatMap(({ holders, name, waiters }) => [
      ...holders.map((holder) => toRow(name, "holds", holder)),
      ...waiters.map((waiter) => toRow(name, "waits", waiter))
    ])
  ])

export const locksCommand = Command.make("locks", {
  endpoints,
  timeout,
  prefix: Argument.String("prefix").pipe(
    Argument.withDescription("Show only locks whose name begins with this prefix"),
    Argument.withDefault("")
  )
}, (flags) =>
  Effect.gen(function*() {
    const { DistKvClient, readRange } = yield* Effect.promise(() => import("@distkv/client"))
    const options = yield* clientOptions(flags.endpoints)
    const prefixes = yield* narrowToRights(yield* DistKvClient.make(options), locksPrefix + flags.prefix, flags.timeout)
    const found = yield* Effect.forEach(prefixes, (prefix) =>
      Effect.map(
        Stream.runCollect(readRange(options, { prefix, timeout: flags.timeout })),
        // A prefix that ends within a lease id finds only a part of its queue.
        (entries) => findLocks(entries).filter(({ name }) => `${locksPrefix}${name}/`.startsWith(prefix))
      ))
    const locks = found.flat()
    const printing = (yield* Json)
      ? Effect.forEach(locks, ({ holders, name, waiters }) =>
        printJson({ name, holders: holders.map(toJson), waiters: waiters.map(toJson) }), { discard: true })
      : Effect.forEach(toLines(locks), printLine, { discard: true })
    yield* whileOutputIsOpen(printing)
  })).pipe(Command.withDescription("Show who holds each lock and who waits: host, process, and time of the request"))

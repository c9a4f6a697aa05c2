/** The twins of the calls for keys. */
import {
  CallOrder,
  capture,
  type Entry,
  findSums,
  type ReadEntry,
  type SetResult,
  type TxnResponse,
  type WatchEvent,
  type WatchMessage
} from "@distkv/core/internal/contract"
import type { Exit } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import type { WriteOutcome } from "../api/Keys.ts"
import type { Txn, TxnResult } from "../api/Txn.ts"
import type * as Watch from "../api/Watch.ts"
import { FoundEntry, toEntry, toEntryOrNull, withEntries, withPrevious } from "../running/Entries.ts"
import { type Failure, findFailure, unwrap } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { iterate } from "../running/Streams.ts"
import type { Direct, Service } from "./Service.ts"

const toResponse = (response: TxnResponse): unknown => {
  if (response === null || "key" in response) return toEntryOrNull(response)
  if ("entries" in response) return withEntries(response)
  return "previous" in response ? withPrevious(response) : response
}

const toEvent = (event: WatchEvent): Watch.WatchEvent => {
  const change: Watch.WatchEvent = event._tag === "Put"
    ? { type: "Put", key: event.entry.key, entry: toEntry(event.entry) }
    : { type: event._tag, key: event.key }
  const { previous } = event
  if (previous === undefined) return change
  if (previous?.value === null) return { ...change, previous: { ...previous, value: null } }
  return { ...change, previous: toEntryOrNull(previous as Entry | null) }
}

const toMessage = (message: WatchMessage): Watch.WatchMessage => {
  const { revision } = message
  if (message._tag === "Changes") return { type: "Changes", revision, events: message.events.map(toEvent) }
  if (message._tag === "Present") return { type: "Present", revision, entries: message.entries.map(toEntry) }
  return { type: message._tag, revision }
}

type Reads = Pick<DistKv, "get" | "getMany" | "list" | "entries" | "watch">

export const makeReads = (kv: Service, runner: Runner, direct: Direct | null): Reads => ({
  get: async (key, options) => {
    const exit: Exit.Exit<ReadEntry, Failure> = direct !== null
      ? await runner.submit("read", options, (rest, done) => direct.get(key, rest, done))
      : await runner.run("read", options, (rest) => kv.get(key, rest))
    if (findFailure(exit)?._tag === "KeyNotFound") return null
    const entry = unwrap(exit)
    return new FoundEntry(entry, direct?.sharesBytes === true ? new Uint8Array(entry.value) : entry.value)
  },
  getMany: async (keys, options) => {
    const result = await runner.call("read", options, (rest) => kv.getMany(keys, rest))
    return { ...result, entries: result.entries.map(toEntryOrNull) }
  },
  list: async (options) => withEntries(await runner.call("read", options, (rest) => kv.list(rest))),
  entries: (options) => iterate(runner, "finite", options, (rest) => kv.entries(rest), toEntry),
  watch: (given, options) => {
    const range = capture(given)
    return iterate(runner, "endless", options, (rest) => kv.watch(range, rest), toMessage)
  }
})

type Writes = Pick<
  DistKv,
  "set" | "setMany" | "delete" | "deleteRange" | "modify" | "increment" | "txn" | "openSession" | "outcome" | "compact"
>

export const makeWrites = (
  kv: Service,
  runner: Runner,
  direct: Direct | null,
  order: CallOrder = CallOrder.of(kv)
): Writes => ({
  set: async (key, value, options) => {
    // A sum that waits may be the write that this one has to follow.
    runner.flushSums?.()
    if (direct === null || !order.letsPass(key)) {
      return withPrevious(await runner.call("write", options, (rest) => kv.set(key, value, rest)))
    }
    order.writing.begin(key)
    try {
      const exit: Exit.Exit<SetResult, Failure> = await runner.submit(
        "write",
        options,
        (rest, done) => direct.set(key, value, rest, done)
      )
      return withPrevious(unwrap(exit))
    } finally {
      order.writing.end(key)
    }
  },
  setMany: (entries, options) => runner.call("write", options, (rest) => kv.setMany(entries, rest)),
  delete: async (key, options) =>
    withPrevious(unwrap(await runner.run("write", options, (rest) => kv.delete(key, rest)))),
  deleteRange: (options) => runner.call("write", options, (rest) => kv.deleteRange(rest!)),
  modify: (key, f, options) =>
    runner.call(
      "write",
      options,
      // Anything but a function is passed on, for the service to refuse.
      (rest) => kv.modify(key, typeof f === "function" ? (entry) => f(toEntryOrNull(entry)) : f, rest)
    ),
  increment: (key, options) => {
    const sums = findSums(kv)
    runner.flushSums ??= () => sums.flush()
    return runner.call("sum", options, (rest) => sums.increment(key, rest))
  },
  txn: (async (txn: Txn, options) => {
    const result = await runner.call("write", options, (rest) => kv.txn(txn, rest))
    return { ...result, responses: result.responses.map(toResponse) } as TxnResult
  }) as DistKv["txn"],
  openSession: (options) => runner.call("write", options, (rest) => kv.openSession(rest)),
  outcome: async (session, sequence, options) => {
    const { _tag, ...outcome } = await runner.call("write", options, (rest) => kv.outcome(session, sequence, rest))
    return { type: _tag, ...outcome } as WriteOutcome
  },
  compact: (revision, options) => runner.call("write", options, (rest) => kv.compact(revision, rest))
})

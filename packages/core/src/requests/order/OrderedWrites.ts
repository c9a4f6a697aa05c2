/** The writes of a service, each with its place in the `CallOrder`. Their arguments have not been checked yet. */
import { Effect } from "effect"
import type { CallOptions, DistKv, WriteOptions } from "../../DistKv.ts"
import { InvalidRequest } from "../../DistKvError.ts"
import { findFootprint, type Footprint } from "../../domain/calls/Footprint.ts"
import type { Command } from "../../domain/Command.ts"
import type { Txn } from "../../Txn.ts"
import type { Checked } from "../Checks.ts"
import { txnCommand } from "../TxnChecks.ts"
import { deleteRangeCommand } from "../WriteChecks.ts"
import type { CallOrder } from "./CallOrder.ts"
import { areMet, awaitPreconditions, findPreconditions } from "./Preconditions.ts"
import { commitOnce, findSingleUses, withoutSingleUses } from "./SingleUse.ts"

type Service = DistKv["Service"]

export type OrderedWrites = Pick<Service, "set" | "setMany" | "delete" | "deleteRange" | "txn" | "modify">

export const toFootprint = (keys: ReadonlyArray<unknown>): Footprint | undefined =>
  keys.every((key) => typeof key === "string") ? { changed: keys, read: [], ranges: [] } : undefined

const findCommandKeys = (command: Checked<Command>): Footprint | undefined =>
  command instanceof InvalidRequest ? undefined : findFootprint(command)

const orderTxn = (kv: OrderedWrites, order: CallOrder, txn: Txn, options?: WriteOptions) => {
  const findKeys = (): Footprint | undefined => findCommandKeys(txnCommand(txn, Infinity))
  const write = { findKeys, options, begin: (rest: typeof options) => kv.txn(txn, rest) }
  const all = findPreconditions(txn?.then, txn?.else)
  return all === undefined ? order.run(write) : Effect.flatMap(
    areMet(all),
    (isMet) => order.run({ ...write, prepare: isMet ? undefined : (timeoutMs) => awaitPreconditions(all, timeoutMs) })
  )
}

/** What a repetition of the write has in common with it, if the store can tell one. */
const identifyWrite = (key: WriteOptions["idempotencyKey"]): string | undefined =>
  key && `${key.session} ${key.sequence}`

const sendTxn = (kv: OrderedWrites, order: CallOrder) => (txn: Txn, options?: WriteOptions) => {
  const [then, otherwise] = [findSingleUses(txn?.then), findSingleUses(txn?.else)]
  if (then.length + otherwise.length === 0) return orderTxn(kv, order, txn, options)
  const unmarked = { ...txn, then: withoutSingleUses(txn.then), else: withoutSingleUses(txn.else) }
  return commitOnce(then, otherwise, orderTxn(kv, order, unmarked, options), identifyWrite(options?.idempotencyKey))
}

export const orderWrites = (kv: OrderedWrites, order: CallOrder): OrderedWrites => ({
  set: (key, value, options) =>
    order.run({
      findKeys: () => toFootprint([key]),
      options,
      begin: (rest) => kv.set(key, value, rest),
      key
    }),
  setMany: (entries, options) =>
    order.run({
      findKeys: () => Array.isArray(entries) ? toFootprint(entries.map((entry) => entry?.[0])) : undefined,
      options,
      begin: (rest) => kv.setMany(entries, rest)
    }),
  delete: (key, options) =>
    order.run({
      findKeys: () => toFootprint([key]),
      options,
      begin: (rest) => kv.delete(key, rest),
      key
    }),
  deleteRange: (options) =>
    order.run({
      findKeys: () => findCommandKeys(deleteRangeCommand(options)),
      options,
      begin: (rest) => kv.deleteRange(rest)
    }),
  txn: sendTxn(kv, order) as Service["txn"],
  modify: (key, f, options?: CallOptions) =>
    order.run({
      isModify: true,
      findKeys: () => toFootprint([key]),
      options,
      begin: (rest) => kv.modify(key, f, rest),
      key
    })
})

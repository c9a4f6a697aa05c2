/** `txn`: executes the transaction in a file. */
import { parseTxn, txnResultText } from "@distkv/client/internal"
import type { Op, TxnResponse } from "@distkv/core"
import { decodeFile } from "@distkv/files/text"
import { Effect } from "effect"
import { Argument, Command } from "effect/cli"
import * as fs from "node:fs"
import { buffer } from "node:stream/consumers"
import { connect } from "../Connection.ts"
import { failed, misused } from "../ExitStatus.ts"
import { endpoints, Json, timeout } from "../Flags.ts"
import { printLine } from "../Output.ts"
import { escapeField } from "../streams/Escaping.ts"
import { readStandardInput } from "../streams/StandardInput.ts"
import { entryLine } from "./StoreCommands.ts"

/** No transaction is this long. The file may be a device without an end. */
const maxBytes = 64 * 1024 * 1024

const readBytes = (file: string) =>
  file === "-" ? readStandardInput : Effect.tryPromise({
    try: (): Promise<Uint8Array> => buffer(fs.createReadStream(file, { end: maxBytes })),
    catch: (error) => failed(`cannot read ${file}: ${error instanceof Error ? error.message : String(error)}`)
  })

const readTxn = Effect.fnUntraced(function*(file: string) {
  const source = file === "-" ? "standard input" : file
  const bytes = yield* readBytes(file)
  if (bytes.length > maxBytes) return yield* misused(`${source} is larger than ${maxBytes} bytes`)
  const text = yield* Effect.try({
    try: () => decodeFile(bytes, { fatal: true }),
    catch: () => misused(`${source} is not text in UTF-8`)
  })
  return yield* Effect.mapError(Effect.fromResult(parseTxn(text)), ({ message }) => misused(`${source} is ${message}`))
})

const keys = (count: number): string => `${count} ${count === 1 ? "key" : "keys"}`

/** The response to an operation, as lines for people. */
const formatLines = (op: Op, response: TxnResponse): ReadonlyArray<string> => {
  if ("get" in op) {
    return [
      response !== null && "value" in response
        ? entryLine(response, false)
        : `${escapeField(op.get.key)} does not exist`
    ]
  }
  if (response === null) return []
  const previous = "previous" in response && response.previous
    ? [`previous: ${entryLine(response.previous, false)}`]
    : []
  const more = "more" in response && response.more === true ? ["(there are more entries)"] : []
  if ("set" in op) {
    if ("value" in response) return [`incremented ${escapeField(op.set.key)} to ${String(response.value)}`]
    return [`${"created" in response && response.created ? "created" : "set"} ${escapeField(op.set.key)}`, ...previous]
  }
  if ("entries" in response) {
    const { count, entries } = response
    return [
      ...entries.map((entry) => entryLine(entry, "list" in op && op.list.keysOnly === true)),
      ...more,
      ...(count === undefined ? [] : [`${keys(count)} in the range`])
    ]
  }
  if ("delete" in op) {
    const isDone = "deleted" in response && response.deleted === true
    return [
      isDone ? `deleted ${escapeField(op.delete.key)}` : `${escapeField(op.delete.key)} did not exist`,
      ...previous
    ]
  }
  return "deleted" in response ? [`deleted ${keys(Number(response.deleted))}`, ...more] : []
}

export const txnCommand = Command.make("txn", {
  endpoints,
  timeout,
  file: Argument.String("file").pipe(
    Argument.withDescription(
      "A file with the transaction as JSON, like the body of POST /v1/txn, or - for standard input"
    )
  )
}, (flags) =>
  Effect.gen(function*() {
    const txn = yield* readTxn(flags.file)
    const store = yield* connect(flags.endpoints)
    const result = yield* store.txn(txn, { timeout: flags.timeout })
    if (yield* Json) return yield* printLine(txnResultText(result))
    const { responses, revision, succeeded } = result
    yield* printLine(succeeded ? `succeeded at revision ${revision}` : `a guard did not hold at revision ${revision}`)
    const branch = (succeeded ? txn.then : txn.else) ?? []
    for (const [i, op] of branch.entries()) {
      for (const line of formatLines(op, responses[i] ?? null)) yield* printLine(line)
    }
  })).pipe(
    Command.withDescription(
      "Execute a transaction: the operations of one branch, or of the other if a guard does not hold"
    )
  )

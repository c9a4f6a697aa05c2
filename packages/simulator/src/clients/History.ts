/** The calls of simulated clients, with their times and answers. */
import type { NodeId, ServiceError } from "@distkv/core"
import type { EntryOutput, ShownEntry } from "./EntryModel.ts"
import { type ModifyInput, type ModifyOutput, modifyText } from "./ModifyCalls.ts"
import { type PastInput, type PastOutput, pastText } from "./PastCalls.ts"
import { type TxnInput, type TxnOutput, txnText } from "./TxnCalls.ts"
import { WatchPlaces } from "./WatchPlaces.ts"

export type CallInput =
  | { readonly op: "get"; readonly key: string; readonly stale: boolean; readonly lease?: boolean }
  | {
    readonly op: "set"
    readonly key: string
    readonly value: string
    readonly ifRevision: number | null
    readonly previous: boolean
  }
  | { readonly op: "delete"; readonly key: string; readonly ifRevision: number | null; readonly previous: boolean }
  | { readonly op: "list"; readonly prefix: string }
  | { readonly op: "deleteRange"; readonly prefix: string; readonly limit: number | null }
  | { readonly op: "setMany"; readonly entries: ReadonlyArray<readonly [key: string, value: string]> }
  | ModifyInput
  | TxnInput
  | PastInput

/** The answer to a call. `revision` is the store's revision that it read or created. */
export type CallOutput =
  | Exclude<EntryOutput, { readonly _tag: "Deleted" }>
  | {
    readonly _tag: "Deleted"
    readonly revision: number
    readonly deleted: number
    readonly more?: boolean | undefined
    readonly previous?: ShownEntry | null | undefined
  }
  | { readonly _tag: "Listed"; readonly revision: number; readonly entries: Readonly<Record<string, ShownEntry>> }
  | { readonly _tag: "SetMany"; readonly revision: number }
  | ModifyOutput
  | TxnOutput
  | PastOutput

export type CallResult =
  | { readonly _tag: "Pending" }
  | { readonly _tag: "Answered"; readonly output: CallOutput }
  | { readonly _tag: "Failed"; readonly error: ServiceError }
  /** The node lost power, so there is no answer. */
  | { readonly _tag: "Lost" }

export interface Call {
  readonly id: number
  readonly node: NodeId
  /** The number of the node's run, which increases with each restart. */
  readonly run: number
  readonly input: CallInput
  /** World milliseconds. */
  readonly calledAt: number
  /** Start and timeout on the node's monotonic clock without pauses, in milliseconds. */
  readonly calledAtLocal: number
  readonly timeoutMs: number
  /** The highest revision in an answer before this call. */
  readonly latest: number
  /** Infinity without an answer. */
  returnedAt: number
  result: CallResult
}

const writes: ReadonlySet<string> = new Set<CallInput["op"]>(["set", "delete", "deleteRange", "setMany", "txn"])

export const isWrite = (input: CallInput): boolean => writes.has(input.op)

/** The values, or the mark, that a call writes. */
export const valuesOf = (input: CallInput): ReadonlyArray<string> => {
  switch (input.op) {
    case "set":
      return [input.value]
    case "setMany":
      return input.entries.map(([, value]) => value)
    case "modify":
      return typeof input.change === "string" ? [] : [input.change.mark]
    case "txn":
      return input.mark === null ? [] : [input.mark]
    default:
      return []
  }
}

/** A call as text, for the timeline. */
export const callText = ({ input }: Call): string => {
  switch (input.op) {
    case "set":
      return `set ${input.key}=${input.value}${input.ifRevision === null ? "" : ` if ${input.ifRevision}`}`
    case "delete":
      return `delete ${input.key}${input.ifRevision === null ? "" : ` if ${input.ifRevision}`}`
    case "get":
      return `${input.stale ? "stale " : input.lease === true ? "lease " : ""}get ${input.key}`
    case "list":
      return `list ${input.prefix}*`
    case "deleteRange":
      return `deleteRange ${input.prefix}*${input.limit === null ? "" : `, the first ${input.limit}`}`
    case "setMany":
      return `setMany ${input.entries.map(([key, value]) => `${key}=${value}`).join(" ")}`
    case "modify":
      return modifyText(input)
    case "txn":
      return txnText(input)
    default:
      return pastText(input)
  }
}

const entryText = (entry: ShownEntry | null): string => entry === null ? "none" : `${entry.value}@${entry.modRevision}`

export const resultText = ({ result }: Call): string => {
  switch (result._tag) {
    case "Pending":
    case "Lost":
      return result._tag.toLowerCase()
    case "Failed":
      return `${result.error._tag}: ${result.error.message}`
    case "Answered": {
      const { output } = result
      switch (output._tag) {
        case "Read":
          return `${entryText(output.entry)} at ${output.revision}`
        case "CompareFailed":
          return `guard fails, ${entryText(output.current)} at ${output.revision}`
        case "Deleted":
          return `deleted ${output.deleted}${output.more === true ? ", not all," : ""} at ${output.revision}`
        case "Listed":
          return `${Object.keys(output.entries).length} keys at ${output.revision}`
        case "Counted":
        case "Many":
        case "Streamed": {
          const count = output._tag === "Counted" ? ` of ${output.count}` : ""
          return `${output.entries.length} entries${count} at ${output.revision}`
        }
        case "Txn":
          return `${output.succeeded ? "then" : "else"} ${output.responses.join("; ")} at ${output.revision}`
        case "Modified":
          return `found ${output.seen.join(" ") || "nothing"}, ${
            output.isChanged ? "changed" : "left"
          } at ${output.revision}`
        default:
          return `ok at ${output.revision}`
      }
    }
  }
}

/** A call and its result as text, for messages. */
export const evidenceOf = (call: Call): string => `#${call.id} on ${call.node} ${callText(call)} -> ${resultText(call)}`

/** A call's answer; null if there is none. */
export const outputOf = (call: Call): CallOutput | null => call.result._tag === "Answered" ? call.result.output : null

export class History {
  readonly calls: Array<Call> = []
  readonly watches = new WatchPlaces()
  /** Final outcomes that clients requested for writes without an answer. */
  readonly outcomes: Array<{ readonly call: Call; readonly outcome: "Applied" | "Refused" | "NotApplied" }> = []
  /** Number of unanswered calls. */
  get pendingCount(): number {
    return this.open.size
  }
  /** The highest revision in an answer. */
  latest = 0
  private readonly open = new Set<Call>()
  private answers = 0

  begin(call: Omit<Call, "id" | "latest" | "returnedAt" | "result">): Call {
    const { latest } = this
    const begun: Call = {
      ...call,
      id: this.calls.length + 1,
      latest,
      returnedAt: Infinity,
      result: { _tag: "Pending" }
    }
    this.calls.push(begun)
    this.open.add(begun)
    return begun
  }

  end(call: Call, at: number, result: CallResult): void {
    if (call.result._tag !== "Pending") return
    call.result = result
    this.open.delete(call)
    if (result._tag === "Answered") {
      this.answers++
      this.latest = Math.max(this.latest, result.output.revision)
    }
    if (result._tag !== "Lost") call.returnedAt = at
  }

  /** Ends all calls of a node's run that was interrupted. */
  lose(node: NodeId, run: number): void {
    this.watches.free(node, run)
    for (const call of this.pending()) if (call.node === node && call.run === run) this.end(call, 0, { _tag: "Lost" })
  }

  pending(): ReadonlyArray<Call> {
    return [...this.open]
  }

  answered(): number {
    return this.answers
  }
}

/** The effects of the committed log, recorded once for the whole cluster: each command with its revision. */
import type { LogEntry, Outcome } from "@distkv/core"
import {
  type Command,
  type CommandOf,
  decodeCommand,
  sequenceOf,
  sessionOf,
  ticketsPrefix
} from "@distkv/core/internal/simulator"

const noOp: Command = { _tag: "NoOp" }

export interface AppliedCommand {
  readonly index: number
  /** True if this entry took effect, and false for a later copy within its session. */
  readonly isExecuted: boolean
  /** A no-op if the entry was not executed. */
  readonly command: Command
  readonly outcome: Outcome
}

/** True if the session rejected the command. */
export const isRefusedBySession = ({ _tag }: Outcome): boolean =>
  _tag === "SessionExpired" || _tag === "SequenceReused" || _tag === "Sealed"

/** Decodes a value; simulated clients write text. */
export const textOf = (value: Uint8Array): string => Buffer.from(value).toString("utf8")

/** The marks in an entry that `modify` changes; see `ModifyCalls.ts`. Its key begins with `t/`. */
export const marksIn = (value: Uint8Array): ReadonlyArray<string> => textOf(value).split(" ")

export class AppliedHistory {
  /** Entry i has the array index i - 1. */
  readonly commands: Array<AppliedCommand> = []
  /** The indexes at which a value or a mark was written, by its text. */
  readonly writesOf = new Map<string, Array<number>>()
  /** Sessions and sequences that were executed. */
  private readonly executed = new Set<string>()
  /** The marks in each entry that has them. */
  private readonly marks = new Map<string, ReadonlyArray<string>>()

  /** Records an entry when the first node applies it. An invariant checks that the others agree. */
  note(entry: LogEntry, outcome: Outcome): void {
    if (entry.index !== this.commands.length + 1) return
    const isExecuted = this.isFirst(entry, outcome)
    const command = isExecuted ? decodeCommand(entry.record) : noOp
    this.commands.push({ index: entry.index, isExecuted, command, outcome })
    // The values of leases, locks and counters, and the tickets of `modify` and of transactions, are in no history of
    // calls. Neither are the writes to the keys of indexes, which the store must refuse.
    if ("key" in command && (/^[ln]\//.test(command.key) || command.key.startsWith(ticketsPrefix))) return
    if (outcome._tag === "IndexRefused" && outcome.flaw === "closed") return
    if ("key" in command && command.key.startsWith("t/")) this.noteMarks(command, outcome, entry.index)
    else if (command._tag === "Put") this.noteValue(textOf(command.value), entry.index)
    if (command._tag === "GuardedTxn" && outcome._tag === "TxnDone") {
      for (const operation of outcome.succeeded ? command.whenHeld : command.otherwise) {
        if (operation._tag !== "Set" || operation.key.startsWith(ticketsPrefix)) continue
        if (!/^(l|n|lock|election)\//.test(operation.key)) this.noteValue(textOf(operation.value), entry.index)
      }
    }
    if (command._tag === "Txn") {
      for (const { key, value } of command.puts) if (!key.startsWith("n/")) this.noteValue(textOf(value), entry.index)
    }
  }

  /** True for the first copy of a command. Determined independently of the production rule. */
  private isFirst({ record }: LogEntry, outcome: Outcome): boolean {
    const session = sessionOf(record)
    if (session === 0) return true
    if (isRefusedBySession(outcome)) return false
    const name = `${session}:${sequenceOf(record)}`
    if (this.executed.has(name)) return false
    this.executed.add(name)
    return true
  }

  /** True if a value was written. A write whose guard failed is in the log but has no effect. */
  hasEffect(value: string): boolean {
    return (this.writesOf.get(value) ?? []).some((index) => this.commands[index - 1]?.outcome._tag !== "CompareFailed")
  }

  /** Notes the marks that were added. A write whose guard failed adds none, and is repeated with another value. */
  private noteMarks(command: CommandOf<"Put" | "Delete">, outcome: Outcome, index: number): void {
    if (outcome._tag === "Deleted") this.marks.delete(command.key)
    if (command._tag !== "Put" || outcome._tag !== "Put") return
    const marks = marksIn(command.value)
    for (const mark of marks.slice(this.marks.get(command.key)?.length ?? 0)) this.noteValue(mark, index)
    this.marks.set(command.key, marks)
  }

  private noteValue(text: string, index: number): void {
    const indexes = this.writesOf.get(text)
    if (indexes === undefined) this.writesOf.set(text, [index])
    else indexes.push(index)
  }
}

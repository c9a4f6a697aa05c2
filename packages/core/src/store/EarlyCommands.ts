/** Commands that were decoded before their entries are applied, so that applying need not decode them again. */
import type { Command } from "../domain/Command.ts"
import type { LogEntry } from "../domain/LogEntry.ts"
import { commandIn, decodeCommand } from "./Commands.ts"

/** The most commands that are kept, and the largest record. A command keeps its record in memory. */
const keptMost = 1024
const recordMost = 4096

export class EarlyCommands {
  /** In the order of their arrival. A leader may have replaced some of the entries since. */
  private readonly kept: Array<{ readonly entry: LogEntry; readonly command: Command }> = []

  /** The command of an entry that is not applied yet; null if the record has a flaw, which is left to applying. */
  read(entry: LogEntry): Command | null {
    const command = commandIn(entry.record)
    if (command !== null && entry.record.length <= recordMost && this.kept.length < keptMost) {
      this.kept.push({ entry, command })
    }
    return command
  }

  /** The command of the entry that is applied next. Throws `MalformedRecord`. */
  take({ index, record, term }: LogEntry): Command {
    const { kept } = this
    while (kept.length > 0 && kept[0]!.entry.index <= index) {
      const { command, entry } = kept.shift()!
      // Entries with the same index and term are equal (§5.3).
      if (entry.index === index && entry.term === term) return command
    }
    return decodeCommand(record)
  }
}

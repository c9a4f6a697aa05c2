/** Changes the notes of `Notes.ts`. A leader calls `write` with each heartbeat until the state has what it wants. */
import type { Command } from "../../domain/Command.ts"
import type { LogIndex } from "../../domain/Position.ts"
import type { NodeState } from "../roles/NodeState.ts"
import { type NoteName, type Notes, toNoteCommands } from "./Notes.ts"

export class NoteWriter {
  private readonly node: NodeState
  private readonly add: (command: Command) => LogIndex
  private readonly firstIndex: LogIndex
  private readonly changedAt = new Map<NoteName, LogIndex>()

  /** `firstIndex` is the leader's first entry. */
  constructor(node: NodeState, firstIndex: LogIndex, add: (command: Command) => LogIndex) {
    this.node = node
    this.firstIndex = firstIndex
    this.add = add
  }

  /** Replaces a note, or removes it with null. It does nothing while an earlier change may not be applied yet. */
  write<Name extends NoteName>(name: Name, numbers: Notes[Name] | null): void {
    const { applied, leases } = this.node.machine
    if (applied < (this.changedAt.get(name) ?? this.firstIndex)) return
    for (const command of toNoteCommands(leases, name, numbers)) this.changedAt.set(name, this.add(command))
  }
}

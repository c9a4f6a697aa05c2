/** Guesses which requests can be answered during a commit. A wrong guess only wastes an execution. */
import { findCommand } from "../commands/Table.ts"
import type { UncommittedKeys } from "../keyspace/UncommittedKeys.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import type { Client } from "../state/Client.ts"
import type { Command } from "../state/Command.ts"

const [mostScripts, mostScriptBytes] = [256, 8192]

export class EarlyReads {
  /** The scripts that wrote nothing in their last run, by their SHA-1 or source. */
  private readonly readingScripts = new Set<Bytes>()

  isWorthTrying({ resumed, server, transaction }: Client, request: Request): boolean {
    const command = findCommand(request)
    if (command?.readsByKey !== true || transaction !== undefined || resumed !== undefined) return false
    if (command.access === "runs") return this.seemsToRead(command, request)
    return !server.keyspace.uncommitted.has(request[command.keys[0]] ?? "")
  }

  /**
   * Keeps later reads behind a write that waits for the next batch. They are concurrent, but Redis would have executed
   * the write by now, and programs rely on that when they do not await it and read on another connection.
   */
  noteWaiting(uncommitted: UncommittedKeys, request: Request): void {
    const command = findCommand(request)
    if (command?.flags.includes("runsScript") === true && !this.seemsToRead(command, request)) {
      for (const key of request.slice(3, 3 + Number(request[2]))) uncommitted.add(key)
    }
    if (command?.access !== "writes" && command?.access !== "grows") return
    const [first, last, step] = command.keys
    if (step === 0 && !command.flags.includes("waitsToPop")) return uncommitted.addAll()
    const end = Math.min(last < 0 ? request.length + last : last, request.length - 1)
    for (let i = first; step > 0 && i <= end; i += step) uncommitted.add(request[i]!)
  }

  noteExecution({ lastCommand, transaction }: Client, request: Request, hasWritten: boolean): void {
    if ((lastCommand !== "evalsha" && lastCommand !== "eval") || transaction !== undefined) return
    const script = request[1] ?? ""
    if (this.readingScripts.size >= mostScripts) this.readingScripts.clear()
    if (hasWritten) this.readingScripts.delete(script)
    else if (script.length <= mostScriptBytes) this.readingScripts.add(script)
  }

  private seemsToRead({ name }: Command, [, script = ""]: Request): boolean {
    return name.endsWith("_ro") || this.readingScripts.has(script)
  }
}

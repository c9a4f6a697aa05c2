/** Processes of `distkv lock` that compete for one lock. A child of each command appends its token to one file. */
import { isAlive, pidOf, programFile, start, until } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { once } from "node:events"
import { readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"

/**
 * Writes five times, and continues while the file `$2` exists. It ignores SIGTERM, so only SIGKILL stops it in time.
 */
const script = `(
  trap '' TERM
  n=0
  while [ $n -lt 5 ] || [ -e "$2" ]; do echo "$DISTKV_LOCK_TOKEN $PPID" >> "$1"; n=$((n + 1)); sleep 0.03; done
) & wait`

export interface Write {
  readonly token: number
  /** The process of `distkv lock`. */
  readonly pid: number
}

export class LockUsers {
  /** The exit status or signal of each process that has ended. */
  readonly ends = new Map<number, number | string>()
  private readonly running = new Map<number, ChildProcess>()
  private readonly resource: string
  private readonly holdOn: string
  private readonly log: string
  private isOver = false

  constructor(directory: string) {
    this.resource = join(directory, "resource")
    this.holdOn = join(directory, "hold-on")
    this.log = join(directory, "locks.log")
    writeFileSync(this.resource, "")
  }

  /** Runs one process after the other, until `stop`. */
  async run(flags: () => ReadonlyArray<string>): Promise<void> {
    while (!this.isOver) {
      const command = ["sh", "-c", script, "sh", this.resource, this.holdOn]
      const child = start([process.execPath, programFile, "lock", "chaos", ...flags(), "--", ...command], this.log)
      this.running.set(pidOf(child), child)
      await once(child, "exit")
      this.running.delete(pidOf(child))
      this.ends.set(pidOf(child), child.exitCode ?? String(child.signalCode))
    }
  }

  writes(): ReadonlyArray<Write> {
    return [...readFileSync(this.resource, "utf8").matchAll(/(\d+) (\d+)\n/g)]
      .map(([, token, pid]) => ({ token: Number(token), pid: Number(pid) }))
  }

  /** Keeps commands writing while `fault` runs, and passes it the process that holds the lock. */
  async whileHeld(fault: (holder: ChildProcess) => Promise<void>): Promise<void> {
    writeFileSync(this.holdOn, "")
    try {
      const before = this.writes().length
      await fault(
        await until("a command holds the lock", 60_000, () => {
          const holder = this.running.get(this.writes().slice(before + 1).at(-1)?.pid ?? 0)
          return holder !== undefined && isAlive(holder) ? holder : undefined
        })
      )
    } finally {
      rmSync(this.holdOn)
    }
  }

  async stop(): Promise<void> {
    this.isOver = true
    await until("all commands end", 60_000, () => this.running.size === 0 || undefined)
  }
}

/**
 * Checks the watchers of all nodes. Each must see every revision once and in order, with the same changes as the
 * others, and every acknowledged write must be among the changes.
 *
 * scenario: CS15
 */
import type { Call, Seen, SeenRevision } from "../clients/Protocol.ts"
import { usedRevision } from "./Audit.ts"
import { LeaseAudit } from "./LeaseAudit.ts"
import { maxProblems } from "./Problems.ts"

const format = (changes: SeenRevision["changes"]): string => JSON.stringify(changes)

export class WatchAudit {
  readonly leases = new LeaseAudit()
  /** The number of revisions that at least one watcher saw. */
  revisions = 0
  private readonly problems: Array<string> = []
  private readonly last = new Map<string, number>()
  private readonly ended = new Set<string>()
  private readonly changes = new Map<number, string>()
  /** The earliest revision after which a watcher began. */
  private watchedAfter = Infinity

  /** The last revision that the watcher of a node saw; -1 before it has begun. */
  lastRevision(node: string): number {
    return this.last.get(node) ?? -1
  }

  /** True if the watcher of a node gave up, which `check` reports. */
  hasEnded(node: string): boolean {
    return this.ended.has(node)
  }

  record(node: string, { after, problem, revisions }: Seen): void {
    if (after !== undefined) {
      this.last.set(node, after)
      this.watchedAfter = Math.min(this.watchedAfter, after)
    }
    if (problem !== undefined) {
      this.ended.add(node)
      this.report(`the watcher of ${node} ended: ${problem}`)
    }
    for (const { at, changes, revision } of revisions) {
      const last = this.lastRevision(node)
      if (revision !== last + 1) this.report(`the watcher of ${node} saw revision ${revision} after ${last}`)
      this.last.set(node, revision)
      const seen = format(changes)
      const known = this.changes.get(revision)
      this.leases.record(changes, at, known === undefined)
      if (known === undefined) {
        this.changes.set(revision, seen)
        this.revisions++
      } else if (known !== seen) this.report(`revision ${revision} was ${seen} on ${node}, and ${known} elsewhere`)
    }
  }

  /** Compares the changes with the acknowledged writes since watching began. Returns all problems so far. */
  check(calls: ReadonlyArray<Call>): ReadonlyArray<string> {
    for (const { input, outcome } of calls) {
      if (input.op === "get" || outcome._tag !== "Answered") continue
      const { output } = outcome
      if (!usedRevision(output) || output.revision <= this.watchedAfter) continue
      const expected = format([{ key: input.key, value: input.op === "set" ? input.value : null }])
      const seen = this.changes.get(output.revision)
      if (seen !== expected) this.report(`${expected} got revision ${output.revision}, but watchers saw ${seen}`)
    }
    return this.problems
  }

  /** Drops the recorded changes. All watchers must have reached the same revision. */
  clear(): void {
    this.changes.clear()
    this.leases.clear()
  }

  private report(problem: string): void {
    if (this.problems.length < maxProblems) this.problems.push(problem)
  }
}

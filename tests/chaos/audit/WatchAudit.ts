/**
 * Checks the watchers of all nodes. Each must see every revision once and in order, with the same changes as the
 * others, and every acknowledged write must be among the changes. A watcher may skip revisions only if its node was
 * behind for so long that they were compacted.
 *
 * scenario: CS15
 */
import type { Call, Seen, SeenRevision } from "../workloads/Protocol.ts"
import { usedRevision } from "./Audit.ts"
import { LeaseAudit } from "./LeaseAudit.ts"
import { maxProblems } from "./Problems.ts"

const format = (changes: SeenRevision["changes"]): string => JSON.stringify(changes)

/** The history keeps at least the last minute. Half of that allows for the delay until a watcher saw a revision. */
const minCompactedAgeMicros = 30_000_000

export class WatchAudit {
  readonly leases = new LeaseAudit()
  /** The number of revisions that at least one watcher saw. */
  revisions = 0
  /** The number of times that a watcher skipped compacted revisions. */
  skips = 0
  private readonly problems: Array<string> = []
  private readonly last = new Map<string, number>()
  /** The changes of each revision, and the time at which they were first seen. */
  private readonly changes = new Map<number, { readonly text: string; readonly at: number }>()
  /** The earliest revision after which a watcher began. */
  private watchedAfter = Infinity

  /** The last revision that the watcher of a node saw; -1 before it has begun. */
  lastRevision(node: string): number {
    return this.last.get(node) ?? -1
  }

  record(node: string, { revisions, started }: Seen): void {
    if (started !== undefined) {
      if (this.last.has(node)) this.checkSkip(node, started)
      this.last.set(node, started.after)
      this.watchedAfter = Math.min(this.watchedAfter, started.after)
    }
    for (const { at, changes, revision } of revisions) {
      const last = this.lastRevision(node)
      if (revision !== last + 1) this.report(`the watcher of ${node} saw revision ${revision} after ${last}`)
      this.last.set(node, revision)
      const seen = format(changes)
      const known = this.changes.get(revision)?.text
      this.leases.record(changes, at, known === undefined)
      if (known === undefined) {
        this.changes.set(revision, { text: seen, at })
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
      const seen = this.changes.get(output.revision)?.text
      if (seen !== expected) this.report(`${expected} got revision ${output.revision}, but watchers saw ${seen}`)
    }
    return this.problems
  }

  /** Drops the recorded changes. All watchers must have reached the same revision. */
  clear(): void {
    this.changes.clear()
    this.leases.clear()
  }

  private checkSkip(node: string, { after, at }: NonNullable<Seen["started"]>): void {
    const missed = this.lastRevision(node) + 1
    const age = at - (this.changes.get(missed)?.at ?? at)
    if (after >= missed && age >= minCompactedAgeMicros) this.skips++
    else this.report(`revision ${missed} was compacted on ${node}, ${(age / 1e6).toFixed(1)} s after it was first seen`)
  }

  private report(problem: string): void {
    if (this.problems.length < maxProblems) this.problems.push(problem)
  }
}

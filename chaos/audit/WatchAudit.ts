/**
 * What the watchers of all nodes must have seen: each revision once, in order, without a gap, the same changes on every
 * node, and every acknowledged write among them.
 */
import type { Call, Seen, SeenRevision } from "../clients/Protocol.ts"
import { HeldKeys } from "./LeaseAudit.ts"

const most = 20

const text = (changes: SeenRevision["changes"]): string => JSON.stringify(changes)

export class Watched {
  readonly problems: Array<string> = []
  readonly leases = new HeldKeys()
  private readonly last = new Map<string, number>()
  private readonly changes = new Map<number, string>()

  /** The number of revisions that some watcher saw. */
  get revisions(): number {
    return this.changes.size
  }

  /** The last revision that the watcher of a node saw. */
  lastOf(node: string): number {
    return this.last.get(node) ?? -1
  }

  see(node: string, { after, problem, revisions }: Seen): void {
    if (after !== undefined) this.last.set(node, after)
    if (problem !== undefined) this.report(`the watcher of ${node} ended: ${problem}`)
    for (const { at, changes, revision } of revisions) {
      const last = this.lastOf(node)
      if (revision !== last + 1) this.report(`the watcher of ${node} saw revision ${revision} after ${last}`)
      this.last.set(node, revision)
      const seen = text(changes)
      const known = this.changes.get(revision)
      this.leases.see(changes, at, known === undefined)
      if (known === undefined) this.changes.set(revision, seen)
      else if (known !== seen) this.report(`revision ${revision} was ${seen} on ${node}, and ${known} elsewhere`)
    }
  }

  /** Compares the acknowledged writes from the first watched revision on. */
  check(calls: ReadonlyArray<Call>): ReadonlyArray<string> {
    const first = Math.min(...this.changes.keys())
    for (const { input, outcome } of calls) {
      if (input.op === "get" || outcome._tag !== "Answered") continue
      const { output } = outcome
      if (output._tag !== "Set" && !(output._tag === "Deleted" && output.deleted)) continue
      if (output.revision < first) continue
      const expected = text([{ key: input.key, value: input.op === "set" ? input.value : null }])
      const seen = this.changes.get(output.revision)
      if (seen !== expected) this.report(`${expected} took revision ${output.revision}, where watchers saw ${seen}`)
    }
    return this.problems
  }

  private report(problem: string): void {
    if (this.problems.length < most) this.problems.push(problem)
  }
}

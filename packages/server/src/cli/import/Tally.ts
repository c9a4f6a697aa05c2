/** Counts what an import does with its records, and prints the result. */
import { Effect } from "effect"
import { notice } from "../Notices.ts"
import { printJson, printLine } from "../Output.ts"
import { escapeField } from "../streams/Escaping.ts"
import type { OwnRecord } from "./OwnRecords.ts"
import type { ImportRecord } from "./Records.ts"

/** How a record compares with the store. A different key is either `replaced` or `kept`. */
export type Verdict = "new" | "equal" | "replaced" | "kept"

export interface ReportFlags {
  readonly dryRun: boolean
  readonly overwrite: boolean
  readonly withTtl: boolean
  readonly json: boolean
}

/** Further prefixes and duplicates are only counted. */
const maxListed = 100

const kindNames: Readonly<Record<OwnRecord["kind"], string>> = {
  indexes: "entries of indexes, which the store makes itself",
  tickets: "tickets of modify",
  redis: "the Redis journal",
  jobs: "records of jobs",
  workflows: "records of workflows"
}

const formatCount = (count: number): string => count.toLocaleString("en-US")

export const countKeys = (count: number): string => `${formatCount(count)} ${count === 1 ? "key" : "keys"}`

export class Tally {
  readonly verdicts: Record<Verdict, number> = { new: 0, equal: 0, replaced: 0, kept: 0 }
  readonly skips = { lease: 0, ttl: 0, internal: 0, duplicate: 0 }
  readonly #duplicates: Array<string> = []
  readonly #prefixes = new Map<string, OwnRecord & { keys: number }>()
  /** The records whose Consul flags or namespaces are lost. */
  readonly #losses = { flags: 0, namespaces: 0 }
  /** A step has ended without learning the outcome of its write. */
  mayHaveStoredMore = false

  get stored(): number {
    return this.verdicts.new + this.verdicts.replaced
  }

  get skipped(): number {
    return this.skips.lease + this.skips.ttl + this.skips.internal + this.skips.duplicate
  }

  get total(): number {
    return this.stored + this.verdicts.equal + this.verdicts.kept + this.skipped
  }

  /** Counts what a record that is not skipped leaves behind. */
  noteLosses({ hasFlags, hasNamespace }: ImportRecord): void {
    if (hasFlags) this.#losses.flags++
    if (hasNamespace) this.#losses.namespaces++
  }

  skipOwn(own: OwnRecord): void {
    this.skips.internal++
    const id = `${own.kind} ${own.prefix}`
    const known = this.#prefixes.get(id)
    if (known !== undefined) known.keys++
    else if (this.#prefixes.size < maxListed) this.#prefixes.set(id, { ...own, keys: 1 })
  }

  /** A unique index has another record with the values of this one. */
  skipDuplicate(key: string): void {
    if (this.skips.duplicate++ < maxListed) this.#duplicates.push(key)
  }

  print(flags: ReportFlags): Effect.Effect<void> {
    const { skipped, skips, verdicts: { equal, kept, new: added, replaced } } = this
    const counts = { new: added, equal, different: replaced + kept, skipped }
    const summary = Object.entries(counts).map(([name, count]) => `${formatCount(count)} ${name}`).join(", ")
    const skippedPrefixes = [...this.#prefixes.values()]
    return Effect.andThen(
      flags.json
        ? printJson({
          ...counts,
          replaced,
          skippedFor: skips,
          skippedPrefixes,
          duplicates: this.#duplicates,
          dryRun: flags.dryRun
        })
        : printLine([summary, ...this.#listDetails(flags)].join("\n")),
      Effect.forEach(this.#listNotices(), (text) => notice(text), { discard: true })
    )
  }

  #listNotices(): ReadonlyArray<string> {
    const { flags, namespaces } = this.#losses
    // The keys of indexes cannot be written.
    const mayInclude = [...this.#prefixes.values()].some(({ kind }) => kind !== "indexes")
    const rows: ReadonlyArray<readonly [applies: boolean, text: string]> = [
      [flags > 0, `Consul's flags of ${countKeys(flags)} are not imported`],
      [
        namespaces > 0,
        `Consul's namespaces and partitions of ${countKeys(namespaces)} are not imported, so equal keys of several ` +
        "become one"
      ],
      [mayInclude, "if skipped records are keys of your own, import them with --include PREFIX"]
    ]
    return rows.flatMap(([applies, text]) => applies ? [text] : [])
  }

  #listDetails({ dryRun, overwrite, withTtl }: ReportFlags): ReadonlyArray<string> {
    const { skips: { duplicate, internal, lease, ttl }, verdicts: { kept, replaced } } = this
    const prefixes = [...this.#prefixes.values()]
    const [keep, replace] = dryRun ? ["would keep", "would replace"] : ["kept", "replaced"]
    const rows: ReadonlyArray<readonly [verb: string, keys: number, rest: string]> = [
      [replace, replaced, "with another value"],
      overwrite
        ? [keep, kept, "whose imported value is empty (--allow-empty replaces such keys)"]
        : [keep, kept, "with another value (--overwrite replaces such keys)"],
      [
        "skipped",
        duplicate,
        `whose unique value another record has: ${this.#duplicates.map((key) => escapeField(key)).join(", ")}`
      ],
      ["skipped", lease, "with a lease"],
      ["skipped", ttl, withTtl ? "whose TTL had ended" : "with a TTL (--with-ttl imports such keys)"],
      ...prefixes.map(({ keys, kind, prefix }) =>
        ["skipped", keys, `with the prefix "${escapeField(prefix)}": ${kindNames[kind]}`] as const
      ),
      ["skipped", prefixes.reduce((rest, { keys }) => rest - keys, internal), "of distkv's own with other prefixes"]
    ]
    const lines = rows.flatMap(([verb, keys, rest]) => keys === 0 ? [] : [`${verb} ${countKeys(keys)} ${rest}`])
    return dryRun ? [...lines, "This was a dry run, so nothing was changed."] : lines
  }
}

/** Compares the entries of indexes with their records. It sees only keys, so it fits a node, an answer and a backup. */
import type { Entry } from "@distkv/core"
import { isUtf8 } from "node:buffer"
import { textOf } from "../invariants/state/AppliedHistory.ts"
import { root, type Spec, writeBase, writeEntry } from "./IndexModel.ts"

export interface FoundIndex extends Spec {
  readonly id: number
  readonly state: string
}

export interface Audit {
  readonly indexes: ReadonlyArray<FoundIndex>
  /** The violations of I300. */
  readonly problems: ReadonlyArray<string>
  /** For each value in a ready unique index, the records that have it. */
  readonly holders: ReadonlyMap<string, ReadonlyArray<string>>
}

const copyPattern = /^\/(unique|plain)\/(\[.*?\])(?:\/defaults\/(\[.*\]))?(?:\/nulls\/(first))?$/s

const readCopy = ({ key, value }: Entry): ReadonlyArray<FoundIndex> => {
  const [, length, rest] = /^(\d+):(.*)$/s.exec(key.slice(root.length)) ?? []
  const [, kind, on, defaults, nulls] = copyPattern.exec(rest?.slice(Number(length)) ?? "") ?? []
  return on === undefined ? [] : [{
    prefix: rest!.slice(0, Number(length)),
    on: JSON.parse(on),
    unique: kind === "unique",
    ...defaults !== undefined && { defaults: JSON.parse(defaults) },
    ...nulls !== undefined && { nulls },
    ...JSON.parse(textOf(value))
  }]
}

/** `list` returns the entries with a prefix, all of one revision. */
export const auditIndexes = (list: (prefix: string) => ReadonlyArray<Entry>): Audit => {
  const own = list(root)
  const indexes = own.flatMap(readCopy)
  const stray = new Set(own.flatMap((entry): string | [] => readCopy(entry).length === 0 ? entry.key : []))
  const [problems, holders] = [[] as Array<string>, new Map<string, ReadonlyArray<string>>()]
  for (const index of indexes) {
    if (index.state === "dropping") {
      for (const key of stray) if (key.startsWith(writeBase(index))) stray.delete(key)
      continue
    }
    for (const { key, leaseId, value } of list(index.prefix)) {
      const entry = leaseId === null && isUtf8(value) ? writeEntry(index, key, textOf(value)) : null
      if (entry?.fits !== true) continue
      if (!stray.delete(entry.key) && index.state === "ready") problems.push(`${JSON.stringify(entry.key)} is missing`)
      const { shared } = entry
      if (index.unique && index.state === "ready" && shared !== null) {
        holders.set(shared, [...holders.get(shared) ?? [], key])
      }
    }
  }
  return { indexes, holders, problems: [...problems, ...Array.from(stray, (key) => `${JSON.stringify(key)} is stray`)] }
}

/** The violations of I301 between two states: a record has come to share a value of an index that was ready. */
export const findNewDuplicates = (before: Audit, after: Audit): ReadonlyArray<string> =>
  [...after.holders].filter(([shared, keys]) =>
    keys.length > 1 && keys.some((key) => before.holders.get(shared)?.includes(key) !== true) &&
    before.indexes.some((index) => index.state === "ready" && shared.startsWith(writeBase(index)))
  ).map(([shared, keys]) => `${keys.join(" and ")} share ${JSON.stringify(shared)}`)

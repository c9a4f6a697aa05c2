/** Estimates how many pages a batch changes, without reading any. */

/** Keys that differ only in their last two bytes, such as numbers in sequence, are likely to share a page. */
const areNear = (one: Buffer, other: Buffer): boolean => {
  if (one.length !== other.length) return false
  for (let i = one.length - 3; i >= 0; i--) if (one[i] !== other[i]) return false
  return true
}

/** `steps` has the table, the key and the value of each change. */
export const estimatePages = <Table>(
  steps: ReadonlyArray<Table | Buffer | null>,
  countPages: (table: Table) => number
): number => {
  const tables = new Map<Table, { key: Buffer; pages: number }>()
  for (let i = 0; i < steps.length; i += 3) {
    const key = steps[i + 1] as Buffer
    const seen = tables.get(steps[i] as Table)
    if (seen === undefined) {
      tables.set(steps[i] as Table, { key, pages: 1 })
      continue
    }
    if (!areNear(seen.key, key)) seen.pages++
    seen.key = key
  }
  return [...tables].reduce((sum, [table, { pages }]) => sum + Math.min(pages, countPages(table)), 0)
}

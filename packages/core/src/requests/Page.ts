import type { Scan } from "../ports/StateStore.ts"

/** The bounds of a page. */
export interface Page {
  readonly scan: Scan
  readonly after: string | null
  readonly limit: number
  /** Count the entries of the whole range too. */
  readonly count: boolean
}

/** Pages of the present entries, read in one turn. */
import type { Consistency, ListResult } from "../DistKv.ts"
import { utf8Length } from "../domain/Bytes.ts"
import type { Entry } from "../domain/Entry.ts"
import { owned } from "../requests/Answers.ts"
import type { Page } from "../requests/Page.ts"
import { narrowed, pageBytes } from "../store/keys/PageBounds.ts"
import { type ReadableNode, withTime } from "./TimeLeft.ts"

/** The work of reading a row of a page, in bytes copied. */
const rowWeight = 512

export const listPage = (node: ReadableNode, page: Page, consistency: Consistency): ListResult => {
  const { machine, reads } = node.state
  const isTimed = machine.ends.timedCount > 0
  const entries: Array<Entry> = []
  let bytes = 0
  let more = false
  const { work } = machine
  machine.order(Number.POSITIVE_INFINITY)
  for (const entry of machine.scan(narrowed(page))) {
    if (entry.key === page.after) continue
    const weight = utf8Length(entry.key) + entry.value.length
    if (entries.length === page.limit || (entries.length > 0 && bytes + weight > pageBytes)) {
      more = true
      break
    }
    bytes += weight
    entries.push(owned(isTimed ? withTime(node, entry) : entry))
  }
  reads.looked(Math.max(bytes + rowWeight * entries.length, machine.work - work))
  return { entries, more, revision: machine.revision, consistency }
}

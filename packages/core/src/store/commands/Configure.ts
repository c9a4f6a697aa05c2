/** A config entry: replaces the membership (thesis §4.1). Payload: the membership as JSON. */
import { putText, utf8Length } from "../../domain/Bytes.ts"
import type { CommandOf } from "../../domain/Command.ts"
import { jsonText } from "../../domain/JsonText.ts"
import { recordHeaderBytes } from "../../domain/LogEntry.ts"
import { keepsPast } from "../../domain/LogRules.ts"
import { emptyMembership, Membership } from "../../domain/Membership.ts"
import { type LogIndex, logStart, type Revision } from "../../domain/Position.ts"
import { newRecord } from "../../formats/RecordHeader.ts"
import { type Definition, internal } from "./Definition.ts"
import { nothing, type StoreCounters } from "./KeyValue.ts"

const membershipText = jsonText(Membership)

export const configure: Definition<CommandOf<"Configure">> = {
  ...internal,

  encode: ({ membership }) => {
    const text = membershipText.encode(membership)
    const length = utf8Length(text)
    const record = newRecord(length)
    putText(record, recordHeaderBytes, text, length)
    return record
  },

  read: (reader) => {
    const membership = membershipText.decode(reader.text(reader.left))
    if (membership === null) reader.reject("not a membership")
    return { _tag: "Configure", membership: membership ?? emptyMembership }
  },

  apply: (_view, counters, { membership }, cluster) => {
    if (cluster.applied === logStart.index && membership.origin !== undefined) counters.revision = membership.origin
    if (keepsPast(membership) && !keepsPast(cluster.membership)) beginPast(counters, cluster.applied)
    cluster.configure(membership)
    return nothing({ _tag: "Done", revision: counters.revision })
  }
}

/**
 * From here on, the store can be read as it was at any revision that is kept. The events of before lack the entries
 * that they replaced, so they are dropped. A new cluster has none. Without an `origin`, it begins at revision 1, like
 * etcd, so that watchers can name the revision before the first write. With one, lower revisions are those of other
 * clusters, and count as cut.
 */
const beginPast = (counters: StoreCounters, applied: LogIndex): void => {
  if (applied === logStart.index && counters.revision === 0) counters.revision = 1 as Revision
  else {
    counters.compactRevision = counters.revision
    counters.historyCutBytes = counters.historyBytes
  }
}

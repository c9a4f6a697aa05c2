/** An entry as etcd's `KeyValue`. */
import type { Entry } from "@distkv/core"
import type { Sent } from "../wire/MessageTypes.ts"

/** The result shares the entry's value. A key with a time to live of its own has no lease. */
export const toKeyValue = (entry: Entry): Sent<"KeyValue"> => ({
  key: entry.key,
  create_revision: entry.createRevision,
  mod_revision: entry.modRevision,
  version: entry.version,
  value: entry.value,
  lease: entry.leaseId ?? 0
})

/** For a previous entry, which may be absent or not asked for. */
export const toOptionalKeyValue = (entry: Entry | null | undefined): Sent<"KeyValue"> | undefined =>
  entry === null || entry === undefined ? undefined : toKeyValue(entry)

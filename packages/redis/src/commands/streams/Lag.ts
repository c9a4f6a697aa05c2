/** How many entries a group has read, and how many it has left. Entries that were deleted can make both unknown. */
import { type Group, unknownCount } from "../../keyspace/Groups.ts"
import type { Stream } from "../../keyspace/Stream.ts"
import type { StreamId } from "../../keyspace/StreamBlock.ts"

/** Whether `XDEL` has left a gap among the entries from this id on. */
const hasGapFrom = (stream: Stream, id: StreamId): boolean => {
  const { maxDeletedId } = stream.history
  return maxDeletedId > 0n && id <= maxDeletedId && stream.size > 0 && stream.at(0)!.id <= maxDeletedId
}

/** The number of entries that were ever added up to an id. It is known only at the ends of the stream. */
const countAddedUpTo = (stream: Stream, id: StreamId): number => {
  const { added, lastId } = stream.history
  const first = stream.at(0)
  if (added === 0 || id === lastId || (id < lastId && first === undefined)) return added
  if (first === undefined || id > first.id || hasGapFrom(stream, 0n)) return unknownCount
  return added - stream.size + (id === first.id ? 1 : 0)
}

/** The group's count after it has delivered the entry with this id. */
export const countNextRead = (stream: Stream, entriesRead: number, id: StreamId): number =>
  entriesRead === unknownCount || hasGapFrom(stream, id) ? countAddedUpTo(stream, id) : entriesRead + 1

/**
 * A group's count misses the entries that were trimmed before it read them, so the stream's own content is the limit.
 */
export const findLag = (stream: Stream, { entriesRead, lastId }: Group): number | null => {
  const left = stream.size - stream.countBelow(lastId + 1n)
  const hasGap = hasGapFrom(stream, lastId)
  if (left === 0 && !hasGap) return 0
  const isCounted = entriesRead !== unknownCount && !hasGap
  const read = isCounted ? entriesRead : countAddedUpTo(stream, lastId)
  return read === unknownCount ? null : Math.min(stream.history.added - read, left)
}

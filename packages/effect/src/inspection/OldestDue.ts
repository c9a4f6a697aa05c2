/** Finds the message that has waited longest for its reply. The work depends on the shards, not on the backlog. */
import type { Entry } from "@distkv/core"
import { listFolders } from "@distkv/jobs/internal"
import { Array as Arr, Clock, Effect, Stream } from "effect"
import { idOf, parseTodo } from "../cluster/Layout.ts"
import { decodeState, type Records } from "../cluster/Records.ts"
import { isUnprocessed } from "../cluster/RequestState.ts"
import { sortable } from "../internal/Keys.ts"
import { endsWithId, readOrNull } from "../runs/Indexes.ts"
import { parseWorkflowType, toPrimary } from "../runs/Run.ts"
import { readTime, type Stored } from "./Outcomes.ts"
import type { OldestDue } from "./Reports.ts"

/** The search looks at the first requests of each shard, and of these at the oldest. */
const searched = { perShard: 16, inAll: 512 }

/** The first requests of each shard that were due at once, and the first that were scheduled. */
const listCandidates = (records: Records, now: number) => {
  const { keys, kv } = records
  const readDue = ({ key }: Entry) => parseTodo(keys.todos, key)?.due ?? Infinity
  return listFolders(records, keys.todos, searched.perShard).pipe(
    Stream.mapEffect(({ entries, folder }) => {
      if (entries.length < searched.perShard || readDue(entries.at(-1)!) > 0) return Effect.succeed(entries)
      const range = { from: folder + sortable(1), to: folder + sortable(Math.max(now, 2)), limit: searched.perShard }
      return Effect.map(kv.list({ ...range, keysOnly: true }), (scheduled) => [...entries, ...scheduled.entries])
    }),
    Stream.flattenIterable,
    Stream.filter((entry) => endsWithId(entry) && readDue(entry) <= now),
    Stream.map((entry) => ({ id: idOf(entry.key), since: Math.max(readDue(entry), readTime(idOf(entry.key))) })),
    Stream.runCollect,
    Effect.map((all) => all.sort((a, b) => a.since - b.since).slice(0, searched.inAll))
  )
}

/**
 * A run stays unanswered while it works, and a request that is resumed keeps its id. For these, the wait begins with
 * the latest message to their entity.
 */
const findLatestMessage = Effect.fnUntraced(function*({ keys, kv }: Records, { state }: Stored) {
  const workflowName = parseWorkflowType(state.entityType)
  const isRun = workflowName !== null &&
    state.primary === toPrimary({ workflowName, executionId: state.entityId }, "run", "")
  if (!isRun && state.epoch === 0) return -Infinity
  const { entries } = yield* kv.list({ prefix: keys.address(state), reverse: true, limit: 1, consistency: "stale" })
  return Math.max(...entries.filter(endsWithId).map(({ key }) => readTime(idOf(key))))
})

/** Null if no message is due. A message counts until its reply is saved, also while its handler runs. */
export const findOldestDue = Effect.fnUntraced(function*(records: Records) {
  const now = yield* Clock.currentTimeMillis
  const candidates = yield* listCandidates(records, now)
  const { values } = yield* readOrNull(
    records,
    candidates.map(({ id }) => records.keys.state(id)),
    "stale",
    decodeState
  )
  let oldest: OldestDue | null = null
  for (const [{ id, since }, state] of Arr.zip(candidates, values)) {
    if (oldest !== null && now - since <= oldest.ageMs) break
    if (state === null || !isUnprocessed(state, now)) continue
    const ageMs = Math.max(0, now - Math.max(since, yield* findLatestMessage(records, { id, state })))
    if (oldest === null || ageMs > oldest.ageMs) {
      oldest = { ageMs, entityType: state.entityType, entityId: state.entityId }
    }
  }
  return oldest
})

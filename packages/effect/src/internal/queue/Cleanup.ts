/** Forgetting settled elements. */
import type { DistKv, ServiceError } from "@distkv/core"
import { idIn } from "@distkv/core/internal"
import { forget, queueAt } from "@distkv/jobs/internal"
import { Clock, Duration, Effect } from "effect"
import { durableQueuePrefix } from "../../runs/Run.ts"
import { escape, isHash } from "../Keys.ts"

/** True for a `DurableQueue`. If its name is so long that it was hashed, only the form of its ids shows that. */
const isDurable = (name: string, id: string): boolean =>
  isHash(name) ? /^[0-9a-f]{32}$/.test(id) : name.startsWith(escape(durableQueuePrefix))

/**
 * Cleans up all queues below the prefix, including those that this process has never used. The elements of a
 * `DurableQueue` are deleted only with their runs (`retention/Elements.ts`).
 */
export const cleanup = Effect.fnUntraced(function*(
  kv: DistKv["Service"],
  prefix: string,
  keep: { readonly timeToLive: Duration.Duration; readonly failedTimeToLive: Duration.Duration | undefined }
): Effect.fn.Return<void, ServiceError> {
  const now = yield* Clock.currentTimeMillis
  let after: string | undefined
  while (true) {
    const { entries: [first] } = yield* kv.list({ prefix, after, keysOnly: true, limit: 1 })
    if (first === undefined) return
    const [name = "", kind = ""] = first.key.slice(prefix.length).split("/")
    after = first.key
    if (kind !== "claim" && kind !== "element") continue
    // This sorts after all keys of the queue.
    after = `${prefix}${name}/~`
    if (isDurable(name, idIn(first.key))) continue
    const queue = queueAt(kv, prefix + name)
    yield* forget(queue, "completed", now - Duration.toMillis(keep.timeToLive))
    if (keep.failedTimeToLive) yield* forget(queue, "failed", now - Duration.toMillis(keep.failedTimeToLive))
  }
})

/** `queues`: the queues, the failed elements of one, or a retry or drop of these. */
import * as Inspection from "@distkv/effect/internal"
import { Effect, Stream } from "effect"
import { failed, misused } from "../ExitStatus.ts"
import { Json } from "../Flags.ts"
import { printJson, printLine, whileOutputIsOpen } from "../Output.ts"
import { formatAge, formatTime, openStore, printItems, readPages, type StoreFlags } from "./Listing.ts"

interface Flags extends StoreFlags {
  readonly retry: string | undefined
  readonly drop: string | undefined
  readonly retryAll: boolean
  readonly dropAll: boolean
}

type Queue = ReturnType<typeof Inspection.openQueue>
type Action = "retry" | "drop"

const readFailed = (queue: Queue, textLength: number) =>
  readPages((after) => Inspection.listFailed(queue, { after, limit: 500, textLength }))

const report = Effect.fnUntraced(function*(action: Action, count: number) {
  const verb = action === "retry" ? "retried" : "dropped"
  yield* (yield* Json) ? printJson({ [verb]: count }) : printLine(`${verb} ${count} element${count === 1 ? "" : "s"}`)
})

const resolveOne = Effect.fnUntraced(function*(queue: Queue, action: Action, id: string) {
  const handle = yield* Inspection.findFailed(queue, id)
  const resolution = handle === null ? "gone" : yield* Inspection.resolveFailed(queue, handle, action)
  if (resolution === "gone") return yield* failed(`the queue has no failed element ${JSON.stringify(id)}`)
  if (resolution === "damaged") return yield* failed(`the element ${JSON.stringify(id)} is damaged: use --drop`)
  yield* report(action, 1)
})

/** The count is printed after a failure too, since the elements so far stay retried or dropped. */
const resolveAll = Effect.fnUntraced(function*(queue: Queue, action: Action) {
  const counts = { done: 0, gone: 0, damaged: 0 }
  const result = yield* readFailed(queue, 1).pipe(
    Stream.mapEffect(
      ({ handle }) => Effect.map(Inspection.resolveFailed(queue, handle, action), (resolution) => counts[resolution]++),
      { concurrency: 16 }
    ),
    Stream.runDrain,
    Effect.result
  )
  if (result._tag === "Success" || counts.done > 0) yield* report(action, counts.done)
  yield* Effect.fromResult(result)
  if (counts.damaged > 0) return yield* failed(`damaged elements were not retried: ${counts.damaged}; use --drop-all`)
})

export const showQueues = Effect.fnUntraced(function*(flags: Flags) {
  const { drop, dropAll, limit = Infinity, name, prefix = "queue/", retry, retryAll } = flags
  const actions = [retry !== undefined, drop !== undefined, retryAll, dropAll].filter(Boolean).length
  if (actions > 1 || (actions === 1 && (name === undefined || limit < Infinity))) {
    return yield* misused(
      "give a queue's name, only one of --retry, --drop, --retry-all and --drop-all, and no --limit"
    )
  }
  const kv = yield* openStore(flags)
  if (name === undefined) {
    return yield* whileOutputIsOpen(printItems(
      Stream.take(
        readPages((after) => Inspection.listQueues(kv, prefix, { after, limit: Math.min(limit, 100) })),
        limit
      ),
      ["QUEUE", "WAITING", "RUNNING", "FAILED", "OLDEST DUE"],
      (queue) => [queue.name, queue.waiting, queue.running, queue.failed, formatAge(queue.oldestDueMs)]
    ))
  }
  const queue = Inspection.openQueue(kv, prefix, name)
  const [action, id] = [retry !== undefined || retryAll ? "retry" : "drop", retry ?? drop] as const
  if (actions === 1) return yield* id === undefined ? resolveAll(queue, action) : resolveOne(queue, action, id)
  yield* whileOutputIsOpen(printItems(
    Stream.take(readFailed(queue, (yield* Json) ? Infinity : 300), limit),
    ["ID", "FAILED", "ATTEMPTS", "PAYLOAD", "CAUSE"],
    (one) => [one.id, formatTime(one.failedAt), one.attempts, one.payload, one.cause?.split("\n")[0] ?? null]
  ))
}, Effect.scoped)

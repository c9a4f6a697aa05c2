/** The parts of a backend for a service that is not a node's own. They use only the members of `DistKv`. */
import { Duration, Effect, Exit, Fiber, Stream } from "effect"
import type { NodeSummary } from "../../DirectCalls.ts"
import type { DistKv, Status } from "../../DistKv.ts"
import { InvalidRequest } from "../../DistKvError.ts"
import { checkKeepAlives } from "../../requests/KeepAliveChecks.ts"
import { checkResumePoint, readRevision } from "../ResumePoint.ts"
import { watchOver } from "../WatchStreams.ts"
import type { Run } from "./Callbacks.ts"
import { findNodeCalls, type ServerCalls } from "./NodeCalls.ts"
import { StreamFeed } from "./StreamFeed.ts"

type Service = DistKv["Service"]

const pollInterval = Duration.millis(100)
const catchUpMs = 1000

/** The node's own calls, or else their fallback. */
export const serverCalls = (kv: Service): ServerCalls => findNodeCalls(kv) ?? fallbackCalls(kv)

const fallbackCalls = (kv: Service): ServerCalls => {
  const feed: ServerCalls["feed"] = (range, given, served = {}) => {
    // A relayed watch may be asked for its progress at any time.
    const options = served.isRelayed === true ? { progress: pollInterval, ...given } : given
    return new StreamFeed(
      () => Stream.unwrap(Effect.map(checkResumePoint(kv, range, served), () => kv.watch(range, options))),
      served.timeout,
      () => readRevision(kv, range, catchUpMs)
    )
  }
  return {
    feed,
    watch: watchOver(feed),
    keepAlive: (ids, options) => {
      const timeout = checkKeepAlives(ids, options)
      if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
      return Effect.forEach(ids, (id) =>
        kv.leases.keepAlive(id, options).pipe(
          Effect.map(({ ttl }) => ttl),
          Effect.catchTag("LeaseNotFound", () => Effect.succeed(null))
        ), { concurrency: "unbounded" })
    },
    // The entries are read from the history, which must be kept until the end of the copy.
    copy: (options) =>
      Effect.map(kv.list({ ...options, limit: 1 }), ({ revision }) => ({
        revision,
        entries: kv.entries({ ...options, atRevision: revision })
      })),
    status: kv.status
  }
}

/** The fields that `nextChange` compares. */
const describe = (exit: Exit.Exit<Status, unknown>): string => {
  if (Exit.isFailure(exit)) return "closed"
  const { clusterId, leader, ready, refused, term } = exit.value
  return JSON.stringify([clusterId, term, leader, ready.storage, refused])
}

interface PolledStatus {
  readonly summary: () => NodeSummary | null
  readonly nextChange: () => Effect.Effect<void>
}

/** The returned function runs `read` at most once per turn of the event loop, and returns the latest answer. */
const poll = <A>(run: Run, read: Effect.Effect<A, unknown>, first: A): () => A => {
  let latest = first
  let isFresh = false
  const refresh = Effect.gen(function*() {
    const exit = yield* Effect.exit(read)
    if (Exit.isSuccess(exit)) latest = exit.value
    yield* Effect.yieldNow
    isFresh = false
  })
  return () => {
    if (!isFresh) {
      isFresh = true
      run(refresh)
    }
    return latest
  }
}

export const pollCompactRevision = (kv: Service, run: Run): () => number =>
  poll(run, Effect.map(Effect.suspend(() => kv.metrics), ({ store }) => store?.compactRevision ?? 0), 0)

const summarize = ({ clusterId, leader, nodeId, revision, term }: Status): NodeSummary => ({
  nodeId,
  clusterId,
  term,
  leader,
  revision
})

export const pollStatus = (kv: Service, run: Run): PolledStatus => {
  const state = Effect.map(Effect.exit(kv.status), describe)
  return {
    summary: poll<NodeSummary | null>(run, Effect.map(Effect.suspend(() => kv.status), summarize), null),
    nextChange: () => {
      const atCall = run(state)
      return Effect.gen(function*() {
        const before = yield* Fiber.join(atCall)
        while ((yield* state) === before) yield* Effect.sleep(pollInterval)
      })
    }
  }
}

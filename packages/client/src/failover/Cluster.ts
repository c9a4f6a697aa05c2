/** A cluster as one `Remote`: each call and stream goes to a node that can serve it. */
import { type IdempotencyKey, InvalidRequest, monotonicMs } from "@distkv/core/internal/contract"
import { Clock, Context, Effect, Stream } from "effect"
import type { Call } from "../calls/Call.ts"
import { findKind, findLoadGroup, needsLeader, readKey, readsPast } from "../calls/Kinds.ts"
import type { Attempt, Failure, Link } from "../calls/Link.ts"
import { Chooser } from "../choice/Chooser.ts"
import type { ClusterEvents } from "../choice/ChosenCluster.ts"
import type { Credentials, Kind, Probed, Resolve, Timers } from "../choice/Job.ts"
import type { Remote } from "../service/Remote.ts"
import { CallJob, type Demands } from "./CallJob.ts"
import { Outage } from "./Outage.ts"
import { openStream, runRequest } from "./Requests.ts"
import { readResumed } from "./ResumedRange.ts"
import { watchResumed } from "./ResumedWatch.ts"

const openSession: Call = { name: "openSession", args: [], options: undefined }

const joinsElsewhere = (): InvalidRequest =>
  new InvalidRequest({
    message: "join works only in the process of the joining node; a remote client adds a node with members.add"
  })

/** The timers of these services' clock. */
export const makeTimers = (context: Context.Context<never>): Timers => {
  const clock = Context.get(context, Clock.Clock)
  const fork = Effect.runForkWith(context)
  return {
    now: () => monotonicMs(clock),
    after: (ms, action) => void fork(Effect.map(Effect.sleep(ms), action))
  }
}

export const makeChooser = <L extends Link & Probed>(
  endpoints: ReadonlyArray<Resolve<L>>,
  timers: Timers,
  credentials: Credentials,
  clusterEvents?: ClusterEvents
): Chooser<L> =>
  new Chooser(endpoints, timers, credentials, (link, attempt) => link.send(openSession, attempt), clusterEvents)

const listDemands = (call: Call, kind: Kind, timeoutMs: number): Demands => ({
  kind,
  needsLeader: needsLeader(call),
  timeoutMs,
  footprint: call.footprint,
  readsPast: readsPast(call),
  group: findLoadGroup(call)
})

const runCall = <L extends Link & Probed, A, E>(
  chooser: Chooser<L>,
  call: Call,
  kind: Kind,
  timeoutMs: number,
  key: IdempotencyKey | "numbered" | undefined,
  toError: (failure: Failure) => E
): Effect.Effect<A, E> =>
  runRequest<L, A, E>(
    chooser,
    { name: call.name, send: (link, attempt) => link.send(call, attempt) },
    listDemands(call, kind, timeoutMs),
    key,
    toError
  )

/**
 * The first `unnumbered` writes have no session, which would cost a client that makes only one a second commit. Only a
 * client of its program's own node `mayJoin`.
 */
export const remoteOverChooser = <L extends Link & Probed>(
  chooser: Chooser<L>,
  unnumbered: number,
  mayJoin = false
): Required<Remote> => {
  const outage = new Outage()
  let writes = 0
  return {
    ownRefusals: chooser.ownRefusals,
    call: (call, timeoutMs, toError) => {
      if (call.name === "join" && !mayJoin) return Effect.fail(toError(joinsElsewhere()))
      const kind = findKind(call)
      if (kind !== "numberable") return runCall(chooser, call, kind, timeoutMs, readKey(call), toError)
      if (call.name === "grantLease" || call.name === "revokeLease") {
        return runCall(chooser, call, "write", timeoutMs, "numbered", toError)
      }
      if (writes >= unnumbered) return runCall(chooser, call, "write", timeoutMs, "numbered", toError)
      return Effect.suspend(() =>
        runCall(chooser, call, "write", timeoutMs, writes++ < unnumbered ? undefined : "numbered", toError)
      )
    },
    begin: (call, timeoutMs, done) => {
      const found = findKind(call)
      const kind = found === "numberable" ? "write" : found
      const key = found !== "numberable" ? readKey(call) : writes++ < unnumbered ? undefined : "numbered"
      const send = (link: L, attempt: Attempt) => link.send(call, attempt)
      const pending = chooser.start(new CallJob(listDemands(call, kind, timeoutMs), send, done), key)
      return () => chooser.cancel(pending)
    },
    watch: (range, options) => watchResumed(chooser, outage, range, options),
    entries: (options) => readResumed(chooser, options),
    snapshot: (timeoutMs) =>
      Stream.unwrap(Effect.map(
        openStream(chooser, {
          kind: "copy",
          needsLeader: true,
          timeoutMs,
          asksAll: false,
          isPinned: true,
          begin: (link) => link.snapshot(timeoutMs)
        }),
        ([bytes]) => bytes
      ))
  }
}

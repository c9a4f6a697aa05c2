/**
 * Compares what the careless callers were told with the changes of the store. Those come from the committed log, since
 * a watch would miss what is compacted.
 */
import { checkLinearizable, type Operation, type SimCluster } from "@distkv/simulator"
import { type EntryInput, entryModel, type EntryOutput } from "@distkv/simulator/internal"
import { type Calls, nameOf, type NotedCall, sharedKeys } from "./Calls.ts"

/** One execution of a write. */
interface Change {
  readonly index: number
  readonly revision: number
}

interface Run {
  readonly calls: Calls
  /** By the name of the write. */
  readonly changes: ReadonlyMap<string, ReadonlyArray<Change>>
  /** The index at which each lease was revoked. */
  readonly revocations: ReadonlyMap<number, number>
  readonly protocol: "frames" | "http"
}

type Check = (run: Run) => Iterable<string>

/** The second that the guarantee states, and two sweeps of the client. */
const graceMs = 1040
/** The name of the value with which the shared keys begin. */
export const firstValue = "first"

const readLog = ({ view }: SimCluster): Pick<Run, "changes" | "revocations"> => {
  const changes = new Map<string, Array<Change>>()
  const revocations = new Map<number, number>()
  for (const { command, index, outcome } of view.applied.commands) {
    if (command._tag === "EndLease" && !command.expired && !revocations.has(command.lease)) {
      revocations.set(command.lease, index)
    }
    const isTxn = command._tag === "GuardedTxn" && outcome._tag === "TxnDone"
    const first = isTxn ? (outcome.succeeded ? command.whenHeld : command.otherwise)[0] : undefined
    const set = command._tag === "Put" && outcome._tag === "Put" ? command : first?._tag === "Set" ? first : undefined
    if (set === undefined || !sharedKeys.includes(set.key)) continue
    const name = nameOf(set.value)
    changes.set(name, [...changes.get(name) ?? [], { index, revision: outcome.revision }])
  }
  return { changes, revocations }
}

const describe = ({ calledAt, client, ending, key, name, returnedAt }: NotedCall): string =>
  `${name} of client ${client} on ${key} (${Math.round(calledAt)} to ${Math.round(returnedAt)} ms: ` +
  `${ending._tag === "Failed" ? String(ending.error) : ending._tag})`

const listWrites = ({ all }: Calls): ReadonlyArray<NotedCall> => [...all.values()].filter(({ op }) => op !== "get")

const hasAnyBetween = (times: ReadonlyArray<number>, from: number, to: number): boolean =>
  times.some((at) => at >= from && at <= to)

const endsInTime: Check = function*({ calls }) {
  for (const call of calls.all.values()) {
    if (call.returnedAt - call.calledAt > call.timeoutMs + graceMs) yield `${describe(call)} had ${call.timeoutMs} ms`
  }
}

const runsAtMostOnce: Check = function*({ calls, changes }) {
  for (const call of listWrites(calls)) {
    const count = changes.get(call.name)?.length ?? 0
    if (count > 1) yield `${describe(call)} was executed ${count} times`
  }
}

/** An error that does not say "unknown" says that the write had no effect. */
const isAnsweredTruly: Check = function*({ calls, changes }) {
  for (const call of listWrites(calls)) {
    const { ending } = call
    const revision = changes.get(call.name)?.[0]?.revision
    const isTrue = ending._tag === "Answered"
      ? ending.output.revision === revision
      : ending._tag !== "Failed" || ending.error.applied === "unknown" || revision === undefined
    if (!isTrue) yield `${describe(call)} took effect at revision ${revision}`
  }
}

/** The exceptions are those of `docs/reference/calls.md`. HTTP has one write to a key in progress at a time. */
const keepsOrder: Check = function*({ calls, changes, protocol }) {
  const findRevision = ({ name }: NotedCall): number => changes.get(name)?.[0]?.revision ?? Infinity
  for (const writes of Map.groupBy(listWrites(calls), ({ client, key }) => `${client} ${key}`).values()) {
    let earliestLater = writes.at(-1)!
    for (const write of writes.toReversed()) {
      if (findRevision(write) <= findRevision(earliestLater)) earliestLater = write
      const isExcused = protocol === "frames" && [calls.clusterChanges, calls.linkChanges.get(write.client)!]
        .some((times) => hasAnyBetween(times, write.calledAt, write.returnedAt))
      if (earliestLater === write || write.ending._tag !== "Answered" || isExcused) continue
      yield `${describe(write)} took effect after the later ${describe(earliestLater)}`
    }
  }
}

const releasesAfterWrites: Check = function*({ calls, changes, revocations }) {
  for (const { lease, releaseBeganAt, releasedAt, write } of calls.holds) {
    const isPromised = write.sendings === 1 && write.reachedLeaderAt < releaseBeganAt &&
      !hasAnyBetween(calls.clusterChanges, write.calledAt, releasedAt)
    const index = changes.get(write.name)?.[0]?.index ?? 0
    if (isPromised && index > (revocations.get(lease) ?? Infinity)) yield `${describe(write)} outlived its lock`
  }
}

const staysWithOneCluster: Check = function*({ calls }) {
  for (const call of calls.all.values()) {
    if (call.ending._tag !== "Answered" || call.ending.output.revision >= call.acknowledged) continue
    yield `${describe(call)} saw revision ${call.ending.output.revision}, after a write at ${call.acknowledged}`
  }
}

const toOperation = (call: NotedCall, { changes }: Run): Operation<EntryInput, EntryOutput> | null => {
  const { calledAt: called, ending, ifRevision, key, name: value, returnedAt: returned } = call
  const input: EntryInput = call.op === "get" ? { op: "get", key } : { op: "set", key, value, ifRevision }
  if (ending._tag === "Answered") return { called, returned, input, output: ending.output }
  const revision = changes.get(value)?.[0]?.revision
  if (revision === undefined) return null
  return { called, returned: Infinity, input, output: { _tag: "Set", revision, created: false, previous: undefined } }
}

const isLinearizable: Check = function*(run) {
  const operations = [...run.calls.all.values()].flatMap((call) => toOperation(call, run) ?? [])
  const initial = { entry: { value: firstValue, modRevision: null }, floor: 0 }
  const verdict = checkLinearizable({ ...entryModel, initial }, operations)
  if (verdict._tag === "Unknown") yield `the search was aborted after ${verdict.steps} steps`
  if (verdict._tag === "Illegal") yield `no order explains ${JSON.stringify(verdict.stuck.slice(0, 3))}`
}

/** The first violation is reported, so causes come before their consequences. */
const checks: Readonly<Record<string, Check>> = {
  I69: endsInTime,
  I280: staysWithOneCluster,
  I71: runsAtMostOnce,
  I72: isAnsweredTruly,
  I85: keepsOrder,
  I281: releasesAfterWrites,
  I282: isLinearizable
}

/** Call it once no write is on its way any more. */
export const checkCalls = (cluster: SimCluster, calls: Calls, protocol: Run["protocol"]): void => {
  const run: Run = { calls, protocol, ...readLog(cluster) }
  for (const [invariant, check] of Object.entries(checks)) {
    const [problem] = check(run)
    if (problem !== undefined) cluster.world.violate(invariant, problem)
    cluster.check()
  }
}

/** Retention and inspection on many runs, whose records are written without an engine. */
import { DistKv, DistKvLayer, Guard, StorageFull } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Array as Arr, Clock, Effect, Layer, Logger } from "effect"
import type * as Envelope from "effect/cluster/Envelope"
import * as MachineId from "effect/cluster/MachineId"
import type * as Reply from "effect/cluster/Reply"
import * as Snowflake from "effect/cluster/Snowflake"
import { commit } from "../../src/cluster/Commit.ts"
import * as State from "../../src/cluster/RequestState.ts"
import { describeRun, findOldestDue, listRuns, listSteps, openCluster, type Records } from "../../src/internal.ts"
import { sweep } from "../../src/retention/Sweep.ts"
import { toPrimary } from "../../src/runs/Run.ts"

const withRecords = (body: (records: Records) => Effect.Effect<void, unknown>) => () =>
  DistKv.use((kv) => Effect.flatMap(openCluster(kv, "app/"), body)).pipe(
    Effect.provide(Layer.merge(DistKvLayer.memory, Logger.layer([])))
  )

const hour = 3_600_000
const began = Date.now() - 10 * hour
let ids = 0
const makeId = (timestamp: number): string =>
  String(Snowflake.make({ machineId: MachineId.make(1), sequence: 0, timestamp: timestamp + ids++ }))

const results = {
  running: null,
  suspended: { _tag: "Suspended" },
  succeeded: { _tag: "Complete", exit: { _tag: "Success", value: 1 } }
}

interface Request {
  readonly id: string
  readonly state: keyof typeof results
  readonly name?: string
  readonly activity?: string
  readonly at?: number
  readonly due?: number
}

const toSteps = ({ activity, at = began, due, id, name = "Job", state }: Request): ReadonlyArray<State.Step> => {
  const [requestId, tag] = [makeId(at), activity === undefined ? "run" : "activity"]
  const address = { shardId: { group: "default", id: 1 }, entityType: `Workflow/${name}`, entityId: id }
  const payload = activity === undefined ? {} : { name: activity, attempt: 1 }
  const request = { _tag: "Request", requestId, address, tag, payload, headers: {} } as Envelope.PartialRequestEncoded
  const primary = toPrimary({ workflowName: name, executionId: id }, tag, activity ?? "")
  const exit = { _tag: "Success", value: results[state] }
  const reply = { _tag: "WithExit", requestId, id: makeId(at), exit } as Reply.Encoded
  const create = State.create(request, State.initialState(request, primary, due ?? null))
  return state === "running" ? [create] : [create, State.answer(reply)]
}

const store = (records: Records, requests: ReadonlyArray<Request>) =>
  Effect.forEach(Arr.chunksOf(requests, 16), (part) => commit(records, null, { steps: part.flatMap(toSteps) }))

const makeRuns = (count: number, state: Request["state"], name = "Job"): Array<Request> =>
  Arr.makeBy(count, (i) => ({ id: `${state}${i}`, state, name }))

const sweepOnce = (records: Records, cutoff = began + hour, unsaved = new Map<string, string>()) =>
  sweep({ records, queuePrefix: null, now: cutoff, cutoff, failedCutoff: cutoff }, {
    owned: [Guard.absent("owner")],
    unsaved
  })

/** The number of keys that a call looks up. */
const countReads = Effect.fnUntraced(
  function*({ kv }: Records, call: (records: Records) => Effect.Effect<unknown, unknown>) {
    let reads = 0
    const getMany: typeof kv.getMany = (keys, options) => {
      reads += keys.length
      return kv.getMany(keys, options)
    }
    yield* call(yield* openCluster({ ...kv, getMany }, "app/"))
    return reads
  }
)

// fails-with: retention-starts-over
it.live(
  "a pass reads as much with 900 old runs that it keeps as with 300, and still finds a late one",
  withRecords(Effect.fnUntraced(function*(records) {
    const measure = Effect.andThen(sweepOnce(records), countReads(records, sweepOnce))
    yield* store(records, makeRuns(300, "suspended"))
    yield* sweepOnce(records)
    const few = yield* measure
    yield* store(records, makeRuns(900, "suspended").slice(300))
    assert.isAtMost(yield* measure, few)
    // A slow clock has put it behind the cursor.
    yield* store(records, [{ id: "late", state: "succeeded", at: began - hour }])
    yield* Effect.replicateEffect(sweepOnce(records), 5)
    assert.isNull(yield* describeRun(records, { workflowName: "Job", executionId: "late" }, 10))
  }))
)

it.live(
  "a pass goes on from the cursors that a full disk has refused",
  withRecords(Effect.fnUntraced(function*(records) {
    yield* store(records, makeRuns(20, "suspended"))
    const full = { ...records, kv: { ...records.kv, txn: () => Effect.fail(new StorageFull({ message: "full" })) } }
    const unsaved = new Map<string, string>()
    const measure = countReads(full, (counted) => sweepOnce(counted, undefined, unsaved))
    assert.isAbove(yield* measure, yield* measure)
  }))
)

it.live(
  "lists each run once, under a name of any length, while runs change and records are damaged",
  withRecords(Effect.fnUntraced(function*(records) {
    const long = "é/".repeat(400)
    const runs = [...makeRuns(150, "running"), ...makeRuns(150, "succeeded"), ...makeRuns(150, "suspended", long)]
    const scheduled = Arr.makeBy(150, (i): Request => ({ id: "x", activity: `${i}`, state: "running", due: began + i }))
    yield* store(records, [...runs, ...scheduled])
    const { entries } = yield* records.kv.list({ prefix: "app/message/", limit: 3 })
    const [damaged, resumed] = [entries[1]!.key, entries[2]!.key.split("/")[2]!]
    yield* records.kv.setMany([[damaged, "{"], ["app/done/foreign", ""], ["app/todo/a/b/c", ""]])
    const seen: Array<string> = []
    let [after, unreadable]: [string | null | undefined, number] = [undefined, 0]
    while (after !== null) {
      const page: Effect.Success<ReturnType<typeof listRuns>> = yield* listRuns(records, { after, limit: 100 })
      for (const { executionId } of page.items) seen.push(executionId)
      unreadable += page.unreadable
      after = page.next
      const reply = { _tag: "WithExit", requestId: resumed, id: makeId(began), exit: {} } as Reply.Encoded
      yield* commit(records, null, { steps: [State.clearReplies(resumed, undefined), State.answer(reply)] })
    }
    assert.deepStrictEqual(seen.toSorted(), runs.slice(1).map(({ id }) => id).sort())
    assert.isAtLeast(unreadable, 3)
    assert.lengthOf((yield* listRuns(records, { name: long, state: "suspended", limit: 1000 })).items, 150)
    const states = yield* Effect.forEach(
      ["running0", "running1"],
      (executionId) => Effect.map(describeRun(records, { workflowName: "Job", executionId }, 10), (run) => run?.state)
    )
    assert.deepStrictEqual(states, ["unreadable", "unreadable"])
  }))
)

it.live(
  "pages through the steps of a run",
  withRecords(Effect.fnUntraced(function*(records) {
    const names = Arr.makeBy(25, (i) => `step ${i}`)
    yield* store(
      records,
      [undefined, ...names].map((activity) => ({ id: "a", state: "succeeded", ...(activity && { activity }) }))
    )
    const read = (after?: string) =>
      listSteps(records, { workflowName: "Job", executionId: "a" }, { after, limit: 13, textLength: 10 })
    const first = yield* read()
    const second = yield* read(first.next!)
    assert.deepStrictEqual([[...first.items, ...second.items].map(({ name }) => name), second.next], [names, null])
  }))
)

it.live(
  "a message waits from when it is due, and a run from its latest message",
  withRecords(Effect.fnUntraced(function*(records) {
    const now = yield* Clock.currentTimeMillis
    const readHours = Effect.map(findOldestDue(records), (oldest) => oldest && Math.round(oldest.ageMs / hour))
    yield* store(records, [{ id: "later", activity: "a", state: "running", due: now + hour }])
    assert.isNull(yield* readHours)
    yield* store(records, [{ id: "a", state: "running" }, {
      id: "a",
      activity: "a",
      state: "succeeded",
      at: now - hour
    }])
    assert.strictEqual(yield* readHours, 1)
    yield* store(records, makeRuns(20, "running").map((run) => ({ ...run, at: now - 2 * hour })))
    assert.strictEqual(yield* readHours, 2)
    yield* store(records, [{ id: "overdue", activity: "a", state: "running", due: now - 3 * hour }])
    assert.strictEqual(yield* readHours, 3)
  }))
)

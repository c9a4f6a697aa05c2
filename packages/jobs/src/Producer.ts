/** All calls of a job queue but `work`, so that a process which only adds jobs loads no worker. */
import { capture, type Checked, type Codec, Guard, InvalidRequest, Op } from "@distkv/core/internal/contract"
import {
  forEachCommit,
  identifyStore,
  invalid,
  isObject,
  markSingleUse,
  notingCommits,
  refuse,
  runCodec,
  textOf
} from "@distkv/core/internal/jobs"
import { Array as Arr, Effect, Random } from "effect"
import { addUnlessKnown, makeAddOps } from "./Adding.ts"
import { makeManagementCalls } from "./inspection/Management.ts"
import type { JobOptions, ProducerCalls, QueueOptions } from "./JobQueueCalls.ts"
import { readTraceparent } from "./JobSpans.ts"
import { defaultQueuePrefix, queueAt, type StoredQueue, timeIn, wallTime } from "./Layout.ts"
import { checkJobOptions, checkName, checkQueueOptions, type JobTerms, type QueueTerms } from "./Options.ts"
import { setPaused } from "./Pausing.ts"
import { segment } from "./Segments.ts"
import { findCarriers, makeSharedTxn, type SharedTxn } from "./SharedTxns.ts"

/** What a worker needs of its queue. */
export interface JobSource<A> {
  readonly queue: StoredQueue
  /** The prefix of the queue, unless it is the default. */
  readonly prefix?: string
  readonly decode: Codec<A>["decode"]
  /** For a job without data. Otherwise that is decoded like null. */
  readonly decodeAbsent?: () => Effect.Effect<A, string>
  readonly terms: QueueTerms
}

interface Draft extends JobTerms {
  readonly json: string
  /** True if an earlier job with this id may be kept, whose result is not that of the new one. */
  readonly replacesKept: boolean
}

interface Outlet {
  readonly sharedTxn: SharedTxn
  readonly order: { turn: number }
}

/** The queues of one service share their commits. A wrapper has its own, since it must see its writes. */
const outlets = new WeakMap<StoredQueue["kv"], Outlet>()
/** The jobs of one store keep their order within a millisecond, through any wrapper. */
const orders = new WeakMap<object, Outlet["order"]>()

const findOutlet = ({ kv }: StoredQueue): Outlet => {
  if (!outlets.has(kv)) {
    const store = identifyStore(kv)
    if (!orders.has(store)) orders.set(store, { turn: 0 })
    outlets.set(kv, { sharedTxn: makeSharedTxn(kv), order: orders.get(store)! })
  }
  return outlets.get(kv)!
}

/** `addMany` has at most so many jobs, and about so many bytes, on their way. */
const inFlight = { jobs: 512, bytes: 8 * 1024 * 1024 }

const prepareJob = Effect.fnUntraced(function*(queue: StoredQueue, draft: Draft) {
  const now = yield* wallTime
  const turn = findOutlet(queue).order.turn++
  // Ids that begin with the time lie together on disk.
  const id = draft.id ?? [now, turn, Math.abs(yield* Random.nextInt)].map((part) => part.toString(36)).join("-")
  const job = { ...draft, id, turn, addedAt: now, visibleAt: now + draft.delay, traceparent: yield* readTraceparent }
  return { id, now, ops: makeAddOps(queue, job) }
})

const addJob = Effect.fnUntraced(function*(queue: StoredQueue, draft: Draft) {
  const { id, now, ops: sets } = yield* prepareJob(queue, draft)
  const ops = draft.replacesKept ? [...sets, Op.delete(queue.kept + segment(id))] : sets
  const blocks = (stamp: string): boolean =>
    stamp.startsWith("completed/") || (draft.remember > 0 && timeIn(stamp) + draft.remember > now)
  const carrier = draft.delay === 0 ? findCarriers(queue.kv).get(queue.base) : undefined
  const write = { if: [Guard.absent(queue.element + segment(id))], then: ops, carrier }
  return { id, duplicate: !(yield* findOutlet(queue).sharedTxn(write, addUnlessKnown(queue, id, ops, blocks))) }
})

const addJobs = (queue: StoredQueue, drafts: ReadonlyArray<Draft>): ReturnType<ProducerCalls<never>["addMany"]> => {
  const largest = drafts.reduce((most, { json }) => Math.max(most, json.length), 1)
  const groups = Arr.chunksOf(drafts, Math.min(inFlight.jobs, Math.ceil(inFlight.bytes / largest)))
  const added = notingCommits((note) => {
    const add = (draft: Draft) => note(addJob(queue, draft), ({ duplicate }) => !duplicate)
    return Effect.forEach(groups, (group) => forEachCommit(group, add, "unbounded"))
  })
  return Effect.map(added, Arr.flatten)
}

/** Payloads are encoded, and options read, when a call is made. The codec must write JSON. */
export const makeProducer = <A, In>(
  kv: StoredQueue["kv"],
  name: string,
  codec: Codec<A, In>,
  queueOptions: QueueOptions | undefined
): Checked<{ readonly calls: ProducerCalls<In>; readonly source: JobSource<A> }> => {
  const checkedName = checkName("a queue's name", name)
  if (checkedName instanceof InvalidRequest) return checkedName
  const terms = checkQueueOptions(capture(queueOptions))
  if (terms instanceof InvalidRequest) return terms
  const queue = queueAt(kv, defaultQueuePrefix + segment(name))

  const makeDraft = (data: In, options: JobOptions | undefined): Effect.Effect<Draft, InvalidRequest> => {
    const job = checkJobOptions(capture(options), terms)
    return job instanceof InvalidRequest ? Effect.fail(job) : Effect.mapBothEager(runCodec(codec.encode, data), {
      onFailure: (reason) => invalid(`the payload for the queue ${JSON.stringify(name)} is refused: ${reason}`),
      onSuccess: (bytes) => ({
        ...job,
        json: textOf(bytes),
        replacesKept: job.id !== undefined && terms.keepCompleted > 0
      })
    })
  }
  const makeListed = (job: { readonly data: In } & JobOptions, index: number): Effect.Effect<Draft, InvalidRequest> => {
    if (!isObject(job)) {
      return refuse(`jobs[${index}] must be an object such as { data, id, delay }`)
    }
    const { data: _, ...options } = capture(job)
    return Effect.mapErrorEager(makeDraft(job.data, options), ({ message }) => invalid(`jobs[${index}]: ${message}`))
  }
  const calls: ProducerCalls<In> = {
    name,
    add: (data, options) => Effect.flatMap(makeDraft(data, options), (draft) => addJob(queue, draft)),
    pause: setPaused(queue, true),
    resume: setPaused(queue, false),
    addMany: (jobs) =>
      Array.isArray(jobs)
        ? Effect.flatMap(Effect.all(Array.from(jobs, makeListed)), (drafts) => addJobs(queue, drafts))
        : refuse("addMany needs an array of objects such as { data, id, delay }"),
    ops: (data, options) =>
      Effect.flatMap(makeDraft(data, options), (draft) =>
        draft.id === undefined
          ? Effect.map(prepareJob(queue, draft), ({ ops }) => markSingleUse(ops))
          : refuse("ops takes no id, since operations cannot detect a duplicate: use add, or give the txn a guard")),
    ...makeManagementCalls(queue, terms)
  }
  return { calls, source: { queue, decode: codec.decode, terms } }
}

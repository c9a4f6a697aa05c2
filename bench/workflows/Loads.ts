/** The loads of the section `workflows`. They use only Effect's services, and so run on any store. */
import { Array as Arr, Context, DateTime, Effect, Fiber, type Layer, Option, Schema } from "effect"
import {
  DeliverAt,
  EntityAddress,
  EntityId,
  EntityType,
  Envelope,
  Message,
  MessageStorage,
  ShardId,
  Snowflake
} from "effect/cluster"
import { Headers } from "effect/http"
import { PersistedQueue } from "effect/persistence"
import { Rpc } from "effect/rpc"
import { Activity, Workflow } from "effect/workflow"
import { WorkflowEngine } from "effect/workflow/WorkflowEngine"
import { type CallerResult, repeat } from "../load/Callers.ts"

export type Load = (clients: number, ms: number) => Effect.Effect<CallerResult, unknown>

const Order = Workflow.make("Order", {
  payload: { id: Schema.Int },
  success: Schema.Int,
  idempotencyKey: ({ id }) => String(id)
})

export const orderLayer: Layer.Layer<never, never, WorkflowEngine> = Order.toLayer(Effect.fnUntraced(function*({ id }) {
  let result = id
  for (const name of ["reserve", "charge", "ship"]) {
    result = yield* Activity.make({ name, success: Schema.Int, execute: Effect.succeed(result + 1) })
  }
  return result
}))

/** Each client executes one workflow after the other, and checks its result. */
export const makeWorkflowLoad = WorkflowEngine.useSync((engine): Load => {
  let orders = 0
  const execute = (id: number) =>
    Effect.filterOrFail(
      Effect.provideService(Order.execute({ id }), WorkflowEngine, engine),
      (result) => result === id + 3
    )
  return (clients, ms) => repeat(clients, ms, () => execute(orders++))
})

/** Producers offer for `ms`, beside as many workers. The time ends when the last element is settled. */
export const makeQueueLoad = Effect.map(
  PersistedQueue.make({ name: "mail", schema: Schema.Struct({ to: Schema.String }) }),
  (queue): Load =>
    Effect.fnUntraced(function*(clients, ms) {
      const began = performance.now()
      let settled = 0
      const worker = Effect.forever(Effect.map(queue.take(() => Effect.void), () => settled++))
      const workers = yield* Effect.forkChild(Effect.replicateEffect(worker, clients, { concurrency: clients }))
      const offers = yield* repeat(clients, ms, () => queue.offer({ to: "ann@example.com" }))
      const drained = Effect.repeat(Effect.sleep(2), { until: () => settled >= offers.operations })
      yield* Effect.raceFirst(drained, Fiber.join(workers))
      const seconds = (performance.now() - began) / 1000
      yield* Fiber.interrupt(workers)
      return { ...offers, seconds }
    })
)

const Job = Rpc.make("Job", { payload: { n: Schema.Int } })
const shards = Arr.makeBy(300, (i) => ShardId.make("default", i + 1))
const messagesPerRead = 10

const makeJob = (n: number, due: DateTime.Utc | undefined) =>
  new Message.OutgoingRequest<typeof Job>({
    envelope: Envelope.makeRequest<typeof Job>({
      requestId: Snowflake.Snowflake(BigInt(n + 1)),
      address: EntityAddress.make({
        shardId: shards[n % shards.length]!,
        entityType: EntityType.make("Jobs"),
        entityId: EntityId.make(String(n))
      }),
      tag: "Job",
      payload: { n, ...due !== undefined && { [DeliverAt.symbol]: () => due } },
      headers: Headers.empty
    }),
    rpc: Job,
    context: Context.empty(),
    annotations: Context.empty(),
    lastReceivedReply: Option.none(),
    respond: () => Effect.void
  })

/** Saves `waiting` messages, of which all or ten are due. Each call reads ten, and releases them for the next call. */
export const makeBacklogLoad = Effect.fnUntraced(function*(waiting: number, areDue: boolean) {
  const storage = yield* MessageStorage.MessageStorage
  const tomorrow = DateTime.add(yield* DateTime.now, { days: 1 })
  const save = (n: number) => storage.saveRequest(makeJob(n, areDue || n < messagesPerRead ? undefined : tomorrow))
  yield* Effect.forEach(Arr.range(0, waiting - 1), save, { concurrency: 256, discard: true })
  const read = storage.unprocessedMessages(shards, { limit: messagesPerRead }).pipe(
    Effect.filterOrFail((messages) => messages.length === messagesPerRead),
    Effect.flatMap((messages) => storage.resetRequests(messages.map(({ envelope }) => envelope.requestId)))
  )
  yield* read
  const load: Load = (clients, ms) => repeat(clients, ms, () => read)
  return load
})

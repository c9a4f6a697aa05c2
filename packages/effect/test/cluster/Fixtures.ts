/** Messages and processes for the tests of the cluster's storage. */
import { DistKv } from "@distkv/core"
import { Context, DateTime, Effect, Exit, Layer, Option, PrimaryKey, Schema, Stream } from "effect"
import {
  DeliverAt,
  EntityAddress,
  EntityId,
  EntityType,
  Envelope,
  MachineId,
  Message,
  MessageStorage,
  Reply,
  Runner,
  RunnerAddress,
  RunnerStorage,
  ShardId,
  Snowflake
} from "effect/cluster"
import * as Headers from "effect/http/Headers"
import * as Rpc from "effect/rpc/Rpc"
import { DistKvCluster } from "../../src/index.ts"

export type Storage = MessageStorage.MessageStorage["Service"]

export const shard = (id: number): ShardId.ShardId => ShardId.make("a/b:%", id)

export const addressOf = (entityId: string, shardId = 1, entityType = "Cart"): EntityAddress.EntityAddress =>
  EntityAddress.make({
    shardId: shard(shardId),
    entityType: EntityType.make(entityType),
    entityId: EntityId.make(entityId)
  })

let now = Date.UTC(2026, 0, 1)

const nextId = (): Snowflake.Snowflake =>
  Snowflake.make({ machineId: MachineId.make(1), sequence: 0, timestamp: ++now })

const Call = Rpc.make("call", { payload: { text: Schema.String }, success: Schema.String })
const Follow = Rpc.make("follow", { payload: { text: Schema.String }, success: Schema.String, stream: true })
type Rpcs = typeof Call | typeof Follow
export type Request = Message.OutgoingRequest<Rpcs>

interface RequestOptions {
  readonly to?: EntityAddress.EntityAddress
  readonly id?: Snowflake.Snowflake
  readonly key?: string
  readonly due?: number
  readonly text?: string
  readonly stream?: boolean
}

export const request = ({ due, id, key, stream, text = "", to }: RequestOptions = {}): Request => {
  const rpc = stream === true ? Follow : Call
  const payload = {
    text,
    ...(key !== undefined && { [PrimaryKey.symbol]: () => key }),
    ...(due !== undefined && { [DeliverAt.symbol]: () => DateTime.makeUnsafe(due) })
  }
  return new Message.OutgoingRequest<Rpcs>({
    envelope: Envelope.makeRequest<Rpcs>({
      requestId: id ?? nextId(),
      address: to ?? addressOf("1"),
      tag: rpc._tag,
      payload,
      headers: Headers.empty
    }),
    rpc,
    context: Context.empty(),
    annotations: Context.empty(),
    lastReceivedReply: Option.none(),
    respond: () => Effect.void
  })
}

export const idOf = ({ envelope }: { readonly envelope: { readonly requestId: Snowflake.Snowflake } }) =>
  envelope.requestId

export const finalReply = (to: Request, text = "done") => {
  const exit = Exit.succeed(to.rpc === Call ? text : undefined)
  const reply = new Reply.WithExit<Rpcs>({ id: nextId(), requestId: idOf(to), exit })
  return new Reply.ReplyWithContext<Rpcs>({ reply, rpc: to.rpc, context: Context.empty() })
}

export const chunk = (to: Request, sequence: number) => {
  const reply = new Reply.Chunk<Rpcs>({ id: nextId(), requestId: idOf(to), sequence, values: ["value"] })
  return new Reply.ReplyWithContext<Rpcs>({ reply, rpc: to.rpc, context: Context.empty() })
}

export const ack = ({ envelope: { address, requestId }, rpc }: Request, replyId: Snowflake.Snowflake) =>
  new Message.OutgoingEnvelope({ rpc, envelope: new Envelope.AckChunk({ id: nextId(), address, requestId, replyId }) })

export const interrupt = ({ envelope: { address, requestId }, rpc }: Request) =>
  new Message.OutgoingEnvelope({ rpc, envelope: new Envelope.Interrupt({ id: nextId(), address, requestId }) })

export const saved = (storage: Storage, options?: RequestOptions) => {
  const message = request(options)
  return Effect.as(storage.saveRequest(message), message)
}

/** The ids of the unprocessed requests of shard 1, and the tags of its other messages. */
export const take = (storage: Storage, options?: Parameters<Storage["unprocessedMessages"]>[1]) =>
  Effect.map(
    storage.unprocessedMessages([shard(1)], options),
    (messages) => messages.map(({ envelope }) => envelope._tag === "Request" ? envelope.requestId : envelope._tag)
  )

export const replyIds = (storage: Storage, to: Request) =>
  Effect.map(storage.repliesForUnfiltered([idOf(to)]), (replies) => replies.map(({ id }) => Snowflake.Snowflake(id)))

export const keysUnder = (kv: DistKv["Service"], prefix: string) =>
  Stream.runCollect(Stream.map(kv.entries({ prefix, keysOnly: true }), ({ key }) => key.slice(prefix.length)))

/** The storage of one registered runner. Its leases outlast any test. */
export const processOn = Effect.fnUntraced(function*(
  store: Layer.Layer<DistKv>,
  prefix: string,
  port: number,
  wrap: (kv: DistKv["Service"]) => Partial<DistKv["Service"]> = () => ({})
) {
  const kv = Context.get(yield* Layer.build(store), DistKv)
  const layer = DistKvCluster.layer({ prefix, shardingConfig: { shardLockExpiration: "1 hour" } })
  const context = yield* Layer.build(Layer.provide(layer, Layer.succeed(DistKv, { ...kv, ...wrap(kv) })))
  const runners = Context.get(context, RunnerStorage.RunnerStorage)
  const address = RunnerAddress.make("127.0.0.1", port)
  const register = Effect.map(runners.register(Runner.make({ address, groups: ["default"], weight: 1 }), true), Number)
  const numbers = Effect.map((shards: ReadonlyArray<ShardId.ShardId>) => shards.map(({ id }) => id))
  return {
    kv,
    address,
    runners,
    register,
    machineId: yield* register,
    storage: Context.get(context, MessageStorage.MessageStorage),
    acquire: (...ids: ReadonlyArray<number>) => numbers(runners.acquire(address, ids.map(shard))),
    refresh: (...ids: ReadonlyArray<number>) => numbers(runners.refresh(address, ids.map(shard))),
    listed: Effect.map(runners.getRunners, (all) => all.map(([runner, healthy]) => [runner.address.port, healthy])),
    /** Ends the lease of the first key in a folder, as if it had expired. */
    expire: (folder: "lock/" | "runner/") =>
      Effect.flatMap(kv.list({ prefix: prefix + folder }), ({ entries }) => kv.leases.revoke(entries[0]!.leaseId!))
  }
})

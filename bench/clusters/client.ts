/** A process with one client, as a user would write it: distkv's with its defaults, or npm's `etcd3`. */
import { RemoteDistKv } from "@distkv/client"
import { DistKv } from "@distkv/core"
import { describeError } from "@distkv/harness"
import { Deferred, Effect, ManagedRuntime, Stream } from "effect"
import type { Level } from "../Contender.ts"
import { call, type CallerResult, formatKey } from "../load/Callers.ts"
import { callWithPromises } from "../load/PromiseCallers.ts"
import { transferByFunction, transferByHand, transferByStm } from "../load/Transfers.ts"
import type { ClientKind, ClientReply, ClientRequest } from "./Protocol.ts"

interface Client {
  readonly load: (level: Level, ms: number) => Promise<CallerResult>
  /** Starts watches of keys that nobody writes, and resolves once all have started. */
  readonly watch?: (count: number) => Promise<void>
  readonly close: () => Promise<void>
}

/** Watches that have ended. An idle watch that ends costs nothing, and would flatter the result. */
let endedWatches = 0

const startWatch = Effect.fnUntraced(function*(kv: DistKv["Service"], key: string) {
  const started = yield* Deferred.make<void, unknown>()
  yield* kv.watch({ key }).pipe(
    Stream.runForEach(() => Deferred.succeed(started, undefined)),
    Effect.onExit((exit) => Effect.andThen(Effect.sync(() => endedWatches++), Deferred.done(started, exit))),
    Effect.forkDetach
  )
  yield* Deferred.await(started)
})

const connectEffect = async (endpoints: ReadonlyArray<string>): Promise<Client> => {
  const runtime = ManagedRuntime.make(RemoteDistKv.layer({ endpoints }))
  const kv = await runtime.runPromise(Effect.service(DistKv))
  return {
    load: (level, ms) =>
      runtime.runPromise(call({ set: kv.set, get: (key) => kv.get(key), lock: lockAndRelease(kv) }, level, ms)),
    watch: (count) =>
      runtime.runPromise(Effect.forEach(
        Array.from({ length: count }, (_, i) => formatKey(i, "idle-")),
        (key) => startWatch(kv, key),
        { concurrency: 100, discard: true }
      )),
    close: () => runtime.dispose()
  }
}

const lockAndRelease = (kv: DistKv["Service"]) => (name: string) => kv.withLock(name)(Effect.void)

const connectPromises = async (endpoints: ReadonlyArray<string>): Promise<Client> => {
  const { connect } = await import("@distkv/promises")
  const kv = await connect({ endpoints })
  const transfers = { function: transferByFunction(kv), handwritten: transferByHand(kv) }
  return {
    load: (level, ms) =>
      callWithPromises(
        {
          set: (key, value) => kv.set(key, value),
          get: (key) => kv.get(key),
          transfer: level.transfer && transfers[level.transfer]
        },
        level,
        ms
      ),
    close: () => kv.close()
  }
}

const connectEtcd3 = async (hosts: ReadonlyArray<string>): Promise<Client> => {
  const { Etcd3 } = await import("etcd3")
  const client = new Etcd3({ hosts: [...hosts] })
  return {
    load: (level, ms) =>
      callWithPromises(
        {
          set: (key, value) => client.put(key).value(value).exec(),
          get: (key) => client.get(key).buffer(),
          transfer: level.transfer && transferByStm(client)
        },
        level,
        ms
      ),
    close: async () => client.close()
  }
}

const connectors: Record<ClientKind, (endpoints: ReadonlyArray<string>) => Promise<Client>> = {
  client: connectEffect,
  promises: connectPromises,
  etcd3: connectEtcd3
}

const connect = connectors[process.argv[2] as ClientKind]
let current: { readonly endpoints: string; readonly client: Client } | undefined

/** The client lives on between requests, unless the endpoints change. */
const findClient = async (endpoints: ReadonlyArray<string>): Promise<Client> => {
  if (current?.endpoints !== endpoints.join()) {
    await current?.client.close()
    current = { endpoints: endpoints.join(), client: await connect(endpoints) }
  }
  return current.client
}

const answer = async (message: ClientRequest): Promise<ClientReply> => {
  const client = await findClient(message.endpoints)
  if (message.ask === "load") return { answer: "load", result: await client.load(message.level, message.ms) }
  if (client.watch === undefined) throw new Error("this client has no watches")
  await client.watch(message.count)
  return { answer: "watch", ended: endedWatches }
}

process.on("message", (message: ClientRequest) => {
  void answer(message)
    .catch((error: unknown): ClientReply => ({ answer: "failed", message: describeError(error) }))
    .then((reply) => process.send?.(reply))
})
process.once("disconnect", () => process.exit())

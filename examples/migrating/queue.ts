import { DistKvPersistedQueue, DistKvRetention } from "distkv/effect"
import { Effect, Layer, Schema } from "effect"
import { PersistedQueue } from "effect/persistence"

export const Queues = Layer.merge(DistKvPersistedQueue.layer(), DistKvRetention.layer({ keep: "30 days" }))

const mails = PersistedQueue.make({ name: "mails", schema: Schema.String, maxAttempts: 5 })

export const welcome = (to: string) => Effect.flatMap(mails, (queue) => queue.offer(to, { id: `welcome-${to}` }))

export const worker = <E>(send: (to: string) => Effect.Effect<void, E>) =>
  Effect.flatMap(mails, (queue) => queue.take(send)).pipe(
    Effect.catch((error) => Effect.andThen(Effect.logWarning(error), Effect.sleep("100 millis"))),
    Effect.forever
  )

import { DistKv } from "distkv"
import { Effect } from "effect"

export const nextId = DistKv.use((kv) => Effect.map(kv.set("ids", ""), ({ revision }) => revision))

import { DistKv } from "distkv"
import { Effect } from "effect"

export const increment = Effect.fn(function*(name: string, by: number) {
  const kv = yield* DistKv
  const { result } = yield* kv.modify(`counters/${name}`, (entry) => {
    const count = (entry === null ? 0 : Number(new TextDecoder().decode(entry.value))) + by
    return [count, { value: String(count) }]
  })
  return result
})

/** The inbox in its plainest form, as a reference: each read lists and sorts everything. */
import type { DistKv } from "@distkv/core"
import { Effect, Stream } from "effect"
import { textOf } from "../../src/cluster/Failures.ts"
import { type EntityName, idOf, type Layout } from "../../src/cluster/Layout.ts"
import { isUnprocessed, type RequestState } from "../../src/cluster/RequestState.ts"

interface Claim {
  readonly state: RequestState
  readonly until: number
  /** The ids of the request and its signals that were returned. */
  readonly returned: Set<string>
}

export const makeScanningInbox = (keys: Layout) => {
  const claims = new Map<string, Claim>()

  const release = (matches: (state: RequestState, id: string, until: number) => boolean): void => {
    for (const [id, { state, until }] of claims) if (matches(state, id, until)) claims.delete(id)
  }

  /** Returns the ids of the requests and signals. */
  const take = Effect.fnUntraced(function*(
    kv: DistKv["Service"],
    now: number,
    limit: number,
    isWanted: (state: EntityName & { readonly shard: string }) => boolean
  ) {
    release((_state, _id, until) => until <= now)
    const todos = (yield* Stream.runCollect(kv.entries({ prefix: keys.todos })))
      .filter(({ key }) => /\/\d+$/.test(key))
      .toSorted((a, b) => a.createRevision - b.createRevision || Number(BigInt(idOf(a.key)) - BigInt(idOf(b.key))))
    const messages: Array<string> = []
    for (const id of todos.map(({ key }) => idOf(key))) {
      const state = JSON.parse(textOf(yield* kv.get(keys.state(id), { consistency: "stale" }))) as RequestState
      if (messages.length >= limit || !isUnprocessed(state, now) || !isWanted(state)) continue
      if (claims.get(id)?.state.epoch !== state.epoch) {
        claims.set(id, { state, until: now + 600_000, returned: new Set() })
      }
      const { returned } = claims.get(id)!
      for (const message of [id, state.ack?.id, state.interrupt]) {
        if (message == null || returned.has(message) || messages.length >= limit) continue
        returned.add(message)
        messages.push(message)
      }
    }
    return messages
  })

  return { release, take }
}

/** The form of a law of the `DistKv` service. */
import type { DistKv } from "@distkv/core"
import { Effect } from "effect"

type Store = DistKv["Service"]

/** `check` needs a store without entries and without other writers. Its revision does not matter. */
export interface DistKvLaw {
  readonly name: string
  readonly check: (kv: Store) => Effect.Effect<void, unknown>
}

export const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes)

/** `start` is the revision of the store before the check. */
export const law = (name: string, check: (kv: Store, start: number) => Effect.Effect<void, unknown>): DistKvLaw => ({
  name,
  check: (kv) => Effect.flatMap(kv.list({ limit: 1 }), ({ revision }) => check(kv, revision))
})

/** The nodes behind a service: a cluster with failover, or one node in another thread. */
import type { EntriesOptions, Entry, WatchMessage, WatchOptions, WatchRange } from "@distkv/core/internal/contract"
import type { Effect, Stream } from "effect"
import type { Call, CallResult } from "../calls/Call.ts"
import type { Failure } from "../calls/Link.ts"
import type { OwnRefusals } from "../choice/OwnRefusals.ts"

/** All arguments have passed the client's checks. */
export interface Remote {
  readonly ownRefusals: OwnRefusals
  call<C extends Call, E>(
    call: C,
    timeoutMs: number,
    toError: (failure: Failure) => E
  ): Effect.Effect<CallResult<C["name"]>, E>
  /** The same without a fiber, and so without a span. Only for `get` and `set`. The result cancels it. */
  readonly begin?: (
    call: Call,
    timeoutMs: number,
    done: (failure: Failure | null, result: unknown) => void
  ) => () => void
  watch(range: WatchRange, options: WatchOptions): Stream.Stream<WatchMessage, Failure>
  entries(options: EntriesOptions): Stream.Stream<Entry, Failure>
  snapshot(timeoutMs: number): Stream.Stream<Uint8Array, Failure>
}

/** What a connection needs from its listener and from its replica. */
import type { Effect } from "effect"
import type { MemoryBudget } from "../protocol/MemoryBudget.ts"
import type { ClientState } from "../state/ClientState.ts"
import type { ClientBuffers } from "./ClientBuffers.ts"
import type { OutputTarget } from "./ClientOutput.ts"
import type { Closures } from "./Closures.ts"
import type { LogIn } from "./Login.ts"
import type { OwnerLink } from "./RemoteClient.ts"

/** The listener calls the connection's `receive`, `endInput` and `destroy` for the events of this socket. */
export interface ClientSocket {
  readonly addresses: Pick<ClientState, "address" | "localAddress">
  readonly logIn: LogIn
  readonly write: OutputTarget["write"]
  readonly setPaused: (isPaused: boolean) => void
  /** Closes after the output. */
  readonly end: () => void
  readonly destroy: () => void
}

export interface ConnectionHost extends OwnerLink {
  /** Monotonic milliseconds. */
  readonly now: () => number
  readonly fork: (effect: Effect.Effect<void>) => void
  /** Closes clients if the buffers of all are far too large. */
  readonly limitBuffers: () => void
  readonly remove: (id: number) => void
  /** The option `outageTimeout`. */
  readonly outageTimeoutMs: number
  readonly budget: MemoryBudget
  readonly buffers: ClientBuffers
  readonly closures: Closures
}

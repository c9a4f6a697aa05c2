/** A call as the choice of a node sees it, and the world in which that choice runs. */
import type { Footprint } from "@distkv/core/internal/contract"
import type { LoadGroup } from "../calls/Kinds.ts"
import type { Attempt, Failure, NodeListener } from "../calls/Link.ts"

/**
 * - `read`: may be repeated, and has no effect.
 * - `copy`: a read that may take any time to begin, and is too costly to repeat only because it is slow.
 * - `write`: could take effect twice, so it is repeated only if it certainly had no effect.
 * - `keyed`: takes effect once even if it is repeated.
 */
export type Kind = "read" | "copy" | "write" | "keyed"

export interface Job<L> {
  readonly kind: Kind
  /** False if a node can answer from its own state. */
  readonly needsLeader: boolean
  readonly timeoutMs: number
  /** True if nodes may differ even in an answer that looks final, as in the history that they have. */
  readonly asksAll: boolean
  /** The keys of a write. */
  readonly footprint?: Footprint | undefined
  /** True for a txn that writes, and also reads an earlier revision. */
  readonly readsPast?: boolean | undefined
  /** Without it, the call is never shed. */
  readonly group?: LoadGroup | undefined
  send(link: L, attempt: Attempt, node: StreamCounts): void
  /** Makes an attempt of another call that is needed for this one a part of its trace. */
  readonly trace?: ((name: string, link: L, attempt: Attempt) => Attempt) | undefined
  /** Called once, unless the job is cancelled. */
  done(failure: Failure | null, result: unknown): void
}

/** The open streams of a node. Their owner counts them. */
export interface StreamCounts {
  /** Those that cannot continue at another node. */
  pinned: number
  streams: number
}

/** The part of a link that the choice uses. */
export interface Probed {
  readonly url: string
  /** True if each call travels alone, so that a proxy may send two calls to different nodes. */
  readonly sendsSeparately: boolean
  /** True while so much data is on its way that a slow network would explain a late answer. */
  readonly isTransferring?: boolean
  /** True if writes that are sent now reach one node in their order. */
  readonly keepsOrder: boolean
  probe(): void
  close(): void
}

/** One address of an endpoint. */
export interface Address<L> {
  readonly id: string
  /** A name that has addresses of both IP versions lists each node twice. */
  readonly isIpv6?: boolean
  link(listener: NodeListener): L
}

/** Finds the addresses of one endpoint, at least one. It calls `done` once, now or later. */
export type Resolve<L> = (done: (addresses: ReadonlyArray<Address<L>>) => void) => void

export interface Credentials {
  /** Rises with each change. */
  readonly generation: number
  /** Reads the files again. True if the credentials differ from those of the generation `since`. */
  reloadCredentials(since: number): boolean
}

/** The choice has no clock or timer of its own, so it runs in the simulator unchanged. */
export interface Timers {
  /** Milliseconds, monotonic. */
  now(): number
  after(ms: number, action: () => void): void
}

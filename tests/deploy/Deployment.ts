/** The processes that a platform would run for one of the files in `deploy`. */
import type { Image } from "./Image.ts"
import type { Network } from "./Network.ts"
import type { Mount, Sandbox } from "./Sandbox.ts"

/** The things that every platform is given. */
export interface Site {
  /** An empty directory. */
  readonly directory: string
  /** A copy of `deploy`, with the packed packages. */
  readonly context: string
  readonly image: Image
  readonly network: Network
  /** The contents of the secrets' files, by their names. */
  readonly secrets: Readonly<Record<"secret" | "operator-token", string>>
}

/** Fails unless the replica at this address passes. */
export type Probe = (sandbox: Sandbox, address: string) => Promise<unknown>

export interface Replica {
  readonly sandbox: Omit<Sandbox, "namespace">
  readonly command: ReadonlyArray<string>
  /** The platform's work on the volume before each start. */
  readonly prepare?: () => void
  /** These must pass without a quorum too. */
  readonly liveness: ReadonlyArray<Probe>
  readonly readiness: Probe
  /** Runs before the stop signal, within the grace period. */
  readonly preStop?: ReadonlyArray<string> | undefined
  readonly graceMs: number
  /** After SIGTERM. Default: 0. */
  readonly exitCode?: number
}

export interface Deployment {
  readonly replicas: ReadonlyArray<Replica>
  /** True if other hosts can call the replicas over HTTP. */
  readonly isExposed: boolean
  /** The file of the authority that clients must trust. */
  readonly authority?: Mount | undefined
  /** Tells the platform the replicas' addresses, before they start. Returns the lines of a hosts file. */
  readonly publish: (addresses: ReadonlyArray<string>) => Promise<ReadonlyArray<string>>
  /** The platform's own checks, once all replicas are ready. */
  readonly checkReady?: () => Promise<void>
}

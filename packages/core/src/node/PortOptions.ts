/**
 * The options of the production Layers below a node, which provide them beside their ports. A backup finds the node's
 * directory and the cluster's name there, so a program that composes these Layers gives each only once.
 */
import { Context } from "effect"

/** Those of `LmdbStorage`, with an absolute directory. Null on other stores. */
export const StorageOptions = Context.Reference<{ readonly directory: string } | null>(
  "@distkv/core/StorageOptions",
  { defaultValue: () => null }
)

/** Tells `LmdbStorage` that its node has begun to close. Its own finalizers run only after the node's last commit. */
export const AnnounceClose = Context.Reference<(() => void) | null>(
  "@distkv/core/AnnounceClose",
  { defaultValue: () => null }
)

/** Those of `SshTransport`, with any secret redacted. Null on another transport. */
export const TransportOptions = Context.Reference<{ readonly cluster?: string | undefined } | null>(
  "@distkv/core/TransportOptions",
  { defaultValue: () => null }
)

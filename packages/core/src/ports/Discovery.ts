/** The port through which a replica finds the others. */
import { Context, type Effect } from "effect"

/**
 * Finds the addresses of replicas. If none is provided, the transport does: that over SSH asks the system's resolver.
 *
 * It is asked again and again, and may be late, incomplete or out of date. At most one cluster is founded as long as
 * any two answers, for all `peers` together, have one replica in common that keeps its disk.
 */
export class Discovery extends Context.Service<Discovery, {
  /**
   * All addresses, as `host:port`, that one entry of `peers` or `join` stands for. After a failure or an empty answer,
   * no cluster is founded until the next answer.
   */
  readonly resolve: (peer: string) => Effect.Effect<ReadonlyArray<string>, { readonly message: string }>
}>()("@distkv/core/Discovery") {}

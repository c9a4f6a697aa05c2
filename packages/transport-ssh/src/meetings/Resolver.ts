/** Finds the addresses of a name with the system's resolver. */
import type { Address } from "@distkv/core"
import { formatHostPort, parseReachable, unreadyHint } from "@distkv/core/internal"
import { Effect } from "effect"
import type { LookupAddress } from "node:dns"
import { isIP } from "node:net"
import { names } from "../names/Names.ts"

/**
 * Replicas listen alike. If this one listens on one IP version only, the others' addresses of the other version would
 * never answer, and founding would wait for them.
 */
export const selectAddresses = (found: ReadonlyArray<LookupAddress>, listening: string): ReadonlyArray<string> => {
  const reachable = listening === "::" ? found : found.filter(({ family }) => family === isIP(listening))
  return [...new Set((reachable.length > 0 ? reachable : found).map(({ address }) => address))].sort()
}

export class Resolver {
  private readonly listening: string

  /** `listening` is the IP address that this node's listener is bound to. */
  constructor(listening: string) {
    this.listening = listening
  }

  readonly resolve = (peer: string): Effect.Effect<ReadonlyArray<Address>, string> => {
    const target = parseReachable(peer)
    if (target === undefined) return Effect.fail("it is not of the form HOST:PORT")
    const { host, port } = target
    return Effect.tryPromise({
      try: () => names.lookUp(host),
      catch: (cause) => {
        const { code } = cause as NodeJS.ErrnoException
        return `the name cannot be resolved (${code})${code === "ENOTFOUND" || code === "ENODATA" ? unreadyHint : ""}`
      }
    }).pipe(
      Effect.map((found) =>
        selectAddresses(found, this.listening).map((address) => formatHostPort({ host: address, port }) as Address)
      )
    )
  }
}

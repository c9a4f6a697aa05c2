/**
 * The options with which a shared node runs, whoever runs it. A user who leaves one out accepts the running node's, and
 * keeps it after a takeover. So the terms are plain data, and do not depend on a working directory.
 */
import { Duration, Predicate } from "effect"
import { resolve } from "node:path"
import type { Listen, ServerOptions } from "../options/ServerConfig.ts"

type Address = Pick<Listen, "port"> & { readonly host?: string | undefined }

/** The options of `open` or `distkv run`, without those that each process has for itself. */
export interface NodeTerms extends Omit<ServerOptions, "dataDir" | "http" | "raft" | "thread"> {
  readonly http?: boolean | Address | undefined
  readonly raft?: Address | undefined
}

/** JSON has no infinity. */
const infinity = "\0Infinity"

export const encodeTerms = (terms: NodeTerms): string =>
  JSON.stringify(terms, function(this: Record<string, unknown>, name, value: unknown) {
    const given = this[name]
    const plain = Duration.isDuration(given) ? Duration.toMillis(given) : value
    return plain === Infinity ? infinity : plain
  })

export const decodeTerms = (text: string): Pick<NodeTerms, "http" | "raft"> =>
  JSON.parse(text, (_, value: unknown) => value === infinity ? Infinity : value) as NodeTerms

/** Makes the paths among the options absolute. Any other value is left for the node's checks to refuse. */
export const anchorPaths = <Options extends object>(options: Options, base: string): Options =>
  Object.fromEntries(
    Object.entries(options).map(([name, value]: [string, unknown]) => {
      if ((name === "tls" || name === "storage") && Predicate.isObject(value)) return [name, anchorPaths(value, base)]
      // A secret in the place of a file's name must reach the checks that recognize it, and do not print it.
      const isPath = /(File|Dir)$/.test(name) && typeof value === "string" && value !== "" && !/^\s*dkv_/.test(value)
      return [name, isPath && name !== "secretFile" ? resolve(base, value) : value]
    })
  ) as Options

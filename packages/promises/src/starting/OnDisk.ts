/** A node on disk. Its parts are loaded when it starts, so that a client does not load them. */
import { findUnknownName } from "@distkv/core/internal/contract"
import { loadCodeOptions, loadOpenedNode } from "@distkv/server/internal"
import { Effect } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import type { Listen, NodeOptions } from "../api/Options.ts"
import { type Failure, invalid, toError } from "../running/Failures.ts"
import { toStarted } from "./Embedded.ts"
import { findListener } from "./ProcessSignals.ts"
import { type Build, omitStartOptions, readShutdownTimeout, startNames, startOnDisk } from "./Start.ts"

/** These options serve HTTP and Redis' protocol alike. */
const forAnyListener: ReadonlySet<string> = new Set(["tls", "insecureHttp", "trustLoopback", "rateLimit"])

const isListen = (value: unknown): value is Listen =>
  typeof value === "object" && value !== null && "port" in value && Number.isInteger(value.port)

/** The first flaw that the server's own checks do not find. */
const findFlaw = (
  options: NodeOptions,
  { httpOptionNames, optionNames }: Awaited<ReturnType<typeof loadCodeOptions>>
): string | undefined => {
  const unknown = findUnknownName(options, new Set([...optionNames, ...Object.keys(startNames), "shared"]))
  if (unknown !== undefined) return `open has no option ${JSON.stringify(unknown)}`
  const { dataDir, http = false, raft, shared = false } = options
  if (typeof dataDir !== "string") return "open needs dataDir, the path of a directory, or memory: true"
  if (typeof shared !== "boolean") return "shared must be true or false"
  if (raft !== undefined && !isListen(raft)) return "raft must be an address such as { port: 12000 }"
  if (http !== false) {
    return http === true || isListen(http)
      ? undefined
      : "http must be true, or such as { port: 11000 }"
  }
  const needsHttp = (name: string): boolean => httpOptionNames.has(name) || (!options.redis && forAnyListener.has(name))
  const [name] = Object.entries(options).find(([name, value]) => needsHttp(name) && value !== undefined) ?? []
  return name === undefined ? undefined : `the option ${name} needs the option http`
}

/** The loader of an old copy of this module may be closed by the time of a later call. */
let codeOptions: ReturnType<typeof loadCodeOptions> | undefined

/** `terms` are what a shared node tells those who attach to it. */
const buildNode = (options: NodeOptions, terms: string | null): Build =>
  Effect.gen(function*() {
    const table = yield* Effect.promise(() => codeOptions ??= loadCodeOptions())
    // The terms of a shared node may be those of `distkv run`, which has nested settings.
    const flaw = findFlaw(options, table) ?? (terms === null ? table.describeNestedOption(options) : undefined)
    if (flaw !== undefined) return yield* invalid(flaw)
    const { shared: _, ...own } = omitStartOptions(options)
    const { expectClose, openNode, refuseUnaskedFounding, toServerOptions } = yield* Effect.promise(
      loadOpenedNode
    )
    yield* table.checkUnreadVariables("open", options)
    yield* refuseUnaskedFounding(own, own.dataDir)
    const { context, isInThread, redisUrl, url } = yield* openNode(
      toServerOptions(own),
      (own.http ?? false) !== false,
      terms,
      readShutdownTimeout(options)
    )
    if (options.signals !== false) {
      const fork = Effect.runForkWith(yield* Effect.context())
      const add = Effect.sync(() => findListener().addNode(() => fork(expectClose(context))))
      yield* Effect.acquireRelease(add, (remove) => Effect.sync(remove))
    }
    return { ...yield* toStarted(context, url, isInThread), redisUrl, isEphemeral: own.ephemeral === true }
  })

const suggestSharing = (failure: Failure): Failure =>
  failure._tag !== "AlreadyOpened" ? failure : {
    ...failure,
    message: `${failure.message}. To use it from several places at once, give each open the option shared: true`
  }

export const openOnDisk = async (options: NodeOptions): Promise<DistKv> => {
  if (typeof options !== "object" || options === null) throw toError(invalid("open needs an object of options"))
  if (options.shared !== true) {
    return await startOnDisk(options, Effect.mapError(buildNode(options, null), suggestSharing))
  }
  // The process may change its working directory while the code is loaded.
  const base = process.cwd()
  const table = await (codeOptions ??= loadCodeOptions())
  const flaw = findFlaw(options, table) ?? table.describeNestedOption(options)
  if (flaw !== undefined) throw toError(invalid(flaw))
  const { openShared } = await import("../sharing/OpenShared.ts")
  return await openShared(options, base, buildNode)
}

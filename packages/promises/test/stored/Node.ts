/** The node of a recording, on the code of whichever release runs this. */
import { DistKv } from "@distkv/core"
import { HttpServer, ServerLayer, type ServerOptions } from "@distkv/server"
import { Duration, Effect, Layer, Logger, ManagedRuntime } from "effect"
import { isAtLeast, type Site, waitFor } from "./Subject.ts"

export interface RunningNode extends Site {
  readonly close: () => Promise<void>
}

export const anyPort = { host: "127.0.0.1", port: 0 }

/** `release` began the data. */
export const startNode = async (release: string, options: ServerOptions): Promise<RunningNode> => {
  const has = (other: string): boolean => isAtLeast(release, other)
  const server = ServerLayer.layer({
    raft: anyPort,
    http: anyPort,
    // The first release has no defaults.
    electionTimeout: Duration.seconds(1),
    heartbeat: Duration.millis(100),
    trust: "file",
    ...has("0.2.0") && { trustLoopback: true },
    ...has("0.4.0") && { etcd: true },
    ...has("0.5.0") && { redis: anyPort },
    ...options
  })
  const runtime = ManagedRuntime.make(Layer.provideMerge(server, Logger.layer([])))
  const [kv, { url }] = await runtime.runPromise(Effect.all([DistKv, HttpServer]))
  await waitFor("a ready node", async () => (await fetch(`${url}/readyz`, { method: "HEAD" })).ok)
  let client: ReturnType<Site["connect"]> | undefined
  return {
    kv,
    url,
    has,
    run: runtime.runPromise,
    connect: () =>
      client ??= import("@distkv/promises").then(({ connect }) => connect({ endpoints: [url], logLevel: "none" })),
    close: async () => {
      await (await client)?.close()
      await runtime.dispose()
    }
  }
}

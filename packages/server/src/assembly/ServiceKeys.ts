/** The keys of a node's services, for code that must not load what implements them. The compiler compares the names. */
import type { SshTransport } from "@distkv/transport-ssh"
import { Context, type Effect } from "effect"
import type { HttpListener } from "../http/listener/HttpListener.ts"
import type { HttpServer } from "../HttpServer.ts"

const makeKey = <Self extends { readonly key: string; readonly Service: unknown }>(
  key: Self["key"]
): Context.Key<Self, Self["Service"]> => Context.Service<Self, Self["Service"]>(key)

export const transportKey = makeKey<SshTransport>("@distkv/transport-ssh/SshTransport")
export const httpServerKey = makeKey<HttpServer>("@distkv/server/HttpServer")
export const httpListenerKey = makeKey<HttpListener>("@distkv/server/HttpListener")

/** `NodeCalls.expectClose` of a node in another thread. */
export const expectCloseKey = Context.Service<Effect.Effect<void>>("@distkv/server/expectClose")

/** A node in memory that accepts client certificates. It has the token `first`, so loopback gives no rights. */
import { DistKvClient } from "@distkv/client"
import { type AccessRole, DistKv, DistKvLayer } from "@distkv/core"
import { Context, Effect, Layer, Logger, Redacted, type Scope } from "effect"
import * as fs from "node:fs"
import * as path from "node:path"
import { HttpServer, type HttpServerOptions } from "../../src/HttpServer.ts"
import { operator } from "../access/Guarded.ts"
import { temporaryDirectory } from "../process/TestNode.ts"
import { issue, type Issued, writePair } from "./Certificates.ts"

export type Pair = Pick<Issued, "cert" | "key">

type Setup = HttpServerOptions & { readonly clientRole?: AccessRole }

const start = Effect.fnUntraced(function*({ clientRole, ...options }: Setup) {
  const dir = yield* temporaryDirectory
  const own = yield* issue()
  const authority = yield* issue({ isAuthority: true })
  const clientCaFile = path.join(dir, "clients.crt")
  fs.writeFileSync(clientCaFile, authority.cert)
  const tls = { ...writePair(dir, own), clientCaFile, clientRole }
  const context = yield* Layer.build(
    HttpServer.layerBound({ port: 0, drainTimeout: 0, operatorToken: Redacted.make(operator), tls, ...options }).pipe(
      Layer.provideMerge(DistKvLayer.memory),
      Layer.provide(Logger.layer([]))
    )
  )
  const { port, url } = Context.get(context, HttpServer)
  const { tokens } = yield* DistKvClient.make({ endpoints: [url], ca: own.cert, token: operator })
  const create = (name: string, role: AccessRole, ...prefixes: ReadonlyArray<string>) =>
    Effect.map(tokens.create({ name, role, prefixes }), ({ token }) => Redacted.value(token))
  yield* create("first", "read")
  const certify = (name: string) => issue({ subject: `CN=${name}`, by: authority })
  const kv = Context.get(context, DistKv)
  return { authority, ca: own.cert, caFile: tls.certFile, certify, clientCaFile, create, kv, port, tokens, url }
})
export type Certified = Effect.Success<ReturnType<typeof start>>

export const onCertified = (
  body: (node: Certified) => Generator<Effect.Effect<unknown, unknown, Scope.Scope>, void, never>,
  options: Setup = {}
): Effect.Effect<void, unknown> => Effect.scoped(Effect.flatMap(start(options), (node) => Effect.gen(() => body(node))))

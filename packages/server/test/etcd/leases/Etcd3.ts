/** The client of the package `etcd3`, as its users make it. */
import { Effect, type Scope } from "effect"
import { Etcd3 } from "etcd3"

export const openEtcd3 = (port: number): Effect.Effect<Etcd3, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => new Etcd3({ hosts: `127.0.0.1:${port}`, grpcOptions: { "grpc.enable_http_proxy": 0 } })),
    (client) => Effect.sync(() => client.close())
  )

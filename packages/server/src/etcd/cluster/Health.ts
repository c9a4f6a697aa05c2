/** gRPC's health service. As in etcd, a node serves while it runs, with or without a leader. */
import { Effect } from "effect"
import { type Call, type Method, serverStream, unary } from "../calls/Method.ts"
import { Status } from "../calls/Status.ts"
import { enums } from "../wire/Messages.ts"
import type { Received, Sent } from "../wire/MessageTypes.ts"

const report = (status: typeof enums.ServingStatus[number]): Sent<"HealthCheckResponse"> => ({
  status: enums.ServingStatus.indexOf(status)
})

/** Only the server as a whole has a status. Its name is empty. */
const unknownService = new Status("NotFound", "unknown service")

const check = (call: Call<"HealthCheckResponse">, { service }: Received<"HealthCheckRequest">): void =>
  service === "" ? call.reply(report(call.node.state.stopped ? "NOT_SERVING" : "SERVING")) : call.fail(unknownService)

const watch = (call: Call<"HealthCheckResponse">, { service }: Received<"HealthCheckRequest">): void => {
  const { backend, state } = call.node
  if (service !== "" || state.stopped) return void call.send(report(service === "" ? "NOT_SERVING" : "SERVICE_UNKNOWN"))
  call.send(report("SERVING"))
  const stopped = Effect.map(Effect.result(backend.kv.stopped), () => call.send(report("NOT_SERVING")))
  call.fork(Effect.andThen(stopped, Effect.never))
}

const common = { json: [], request: "HealthCheckRequest", response: "HealthCheckResponse", role: "public" } as const

export const healthMethods: ReadonlyArray<Method> = [
  unary({ ...common, path: "/grpc.health.v1.Health/Check", pool: "localCalls", serve: check }),
  serverStream({ ...common, path: "/grpc.health.v1.Health/Watch", pool: "watches", serve: watch })
]

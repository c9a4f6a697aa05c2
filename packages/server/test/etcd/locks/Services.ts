/** The methods of locks, elections and gRPC's health service, for the client of `../Etcd.ts`. */
import * as loader from "@grpc/proto-loader"
import { join } from "node:path"
import type { Codec } from "../Etcd.ts"

const options = { keepCase: true, longs: Number, defaults: true }
const services = loader.loadSync(join(import.meta.dirname, "services.proto"), options)

const packages: Record<string, string> = { Lock: "v3lockpb", Election: "v3electionpb", Health: "grpc.health.v1" }

/** Takes a name such as `Lock.Unlock`. */
export const findMethod = (method: string): Codec => {
  const [service = "", name = ""] = method.split(".")
  return { ...(services[service] as loader.ServiceDefinition)[name]!, path: `/${packages[service]}.${service}/${name}` }
}

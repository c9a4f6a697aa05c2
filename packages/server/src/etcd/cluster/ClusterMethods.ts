/** The services `Cluster` and `Maintenance`, gRPC's health service, and the methods that distkv does not serve. */
import type { Method } from "../calls/Method.ts"
import { hashMethods } from "./Hashes.ts"
import { healthMethods } from "./Health.ts"
import { maintenanceMethods } from "./Maintenance.ts"
import { memberMethods } from "./Members.ts"
import { unservedMethods } from "./Unserved.ts"

export const clusterMethods: ReadonlyArray<Method> = [
  ...memberMethods,
  ...maintenanceMethods,
  ...hashMethods,
  ...healthMethods,
  ...unservedMethods
]

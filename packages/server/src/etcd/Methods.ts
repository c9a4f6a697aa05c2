/** All methods of etcd's protocol that a node knows. */
import { authMethods } from "./auth/AuthMethods.ts"
import type { Method } from "./calls/Method.ts"
import { clusterMethods } from "./cluster/ClusterMethods.ts"
import { kvMethods } from "./kv/Methods.ts"
import { leaseMethods } from "./leases/LeaseMethods.ts"
import { lockMethods } from "./locks/LockMethods.ts"
import { watchMethods } from "./watch/WatchMethods.ts"

export const methods: ReadonlyArray<Method> = [
  ...kvMethods,
  ...watchMethods,
  ...leaseMethods,
  ...lockMethods,
  ...authMethods,
  ...clusterMethods
]

/** All methods of etcd's protocol that a node knows. */
import type { Method } from "./calls/Method.ts"
import { kvMethods } from "./kv/Methods.ts"

export const methods: ReadonlyArray<Method> = [...kvMethods]

/** All methods of etcd's protocol that a node knows. */
import type { Method } from "./calls/Method.ts"

export const methods: ReadonlyArray<Method> = []

/** etcd's KV service. */
import type { Method } from "../calls/Method.ts"
import { compact } from "./Compact.ts"
import { range } from "./Range.ts"
import { txn } from "./Txn.ts"
import { deleteRange, put } from "./Writes.ts"

export const kvMethods: ReadonlyArray<Method> = [range, put, deleteRange, txn, compact]

/** Where a service has its `Access`. This file imports nothing, so that it can be loaded without a node. */

/** A property, so that a copy like `{ ...kv, get }` keeps it. */
export const accessKey: symbol = Symbol.for("@distkv/core/Access")

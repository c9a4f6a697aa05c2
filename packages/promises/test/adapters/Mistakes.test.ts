import session from "express-session"
import { Adapter, ClusterAdapterWithHeartbeat } from "socket.io-adapter"
import { expect, it } from "vitest"
import * as adapters from "../../src/adapters/index.ts"
import { rejection } from "../Stores.ts"
import { openMemory } from "./Setup.ts"

it("refuses a wrong argument when the adapter is made, and names the remedy", async () => {
  const kv = await openMemory()
  const mistakes: ReadonlyArray<readonly [keyof typeof adapters, ReadonlyArray<unknown>, string]> = [
    ["keyvStore", [Promise.resolve(kv)], "await open"],
    ["keyvStore", [kv, null], "must be an object"],
    ["keyvStore", [kv, { tll: 1 }], 'no option "tll"'],
    ["keyvStore", [kv, { ttl: "soon" }], "ttl must be a duration"],
    ["keyvStore", [kv, { consistency: "strong" }], "one of: stale"],
    ["sessionStore", [kv], "express-session"],
    ["sessionStore", [kv, session, { prefix: "" }], 'ends with "/"'],
    ["sessionStore", [kv, session, { ttl: 0 }], "above 0"],
    ["rateLimitStore", [kv, { prefix: "a/".repeat(101) }], "at most 200 bytes"],
    ["rateLimitStore", [kv, { timeout: "2m" }], 'up to "60s"'],
    ["fastifyRateLimitStore", [kv, { whenUnavailable: "pass" }], "count, refuse"],
    ["flexibleLimiter", [kv, { points: 5 }], "rate-limiter-flexible"],
    ["socketIoAdapter", [kv, Adapter], "ClusterAdapterWithHeartbeat"],
    ["socketIoAdapter", [kv, ClusterAdapterWithHeartbeat, { heartbeatTimeout: "1s" }], "longer than"]
  ]
  for (const [name, args, words] of mistakes) {
    const make = async (): Promise<unknown> => Reflect.apply(Reflect.get(adapters, name), undefined, args)
    expect((await rejection("InvalidRequest", make())).message).toContain(words)
  }
})

import session from "express-session"
import { Adapter, ClusterAdapterWithHeartbeat } from "socket.io-adapter"
import { expect, it, onTestFinished, vi } from "vitest"
import * as adapters from "../../src/adapters/index.ts"
import { open } from "../../src/index.ts"
import { rejection } from "../Stores.ts"
import { openMemory } from "./Setup.ts"

it("refuses a wrong argument when the adapter is made, and names the remedy", async () => {
  const kv = await openMemory()
  const mistakes: ReadonlyArray<readonly [keyof typeof adapters, ReadonlyArray<unknown>, string]> = [
    ["keyvStore", [open], "the result of open(…)"],
    ["keyvStore", [kv, null], "must be an object"],
    ["keyvStore", [kv, { tll: 1 }], 'no option "tll"'],
    ["keyvStore", [kv, { ttl: "soon" }], "ttl must be a duration"],
    ["keyvStore", [kv, { consistency: "strong" }], "one of: stale"],
    ["sessionStore", [kv], "express-session"],
    ["sessionStore", [kv, session, { prefix: "" }], 'ends with "/"'],
    ["sessionStore", [kv, session, { ttl: "0s" }], "above 0"],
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

it("fails each call, and warns once, if the Promise of its store rejects or gives something else", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  const failed = adapters.keyvStore(open({ memory: true, tll: 1 } as never))
  for (const key of ["early", "late"]) {
    expect((await rejection("InvalidRequest", failed.get(key))).message).toContain("tll")
  }
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/^the store of keyvStore could not be opened: .*tll/)]])
  const wrong = adapters.keyvStore(Promise.resolve({} as never))
  expect((await rejection("InvalidRequest", wrong.get("k"))).message).toContain("needs a store")
})

it("gives up a call whose store does not open in time, and never makes it later", async () => {
  const kv = await openMemory()
  const opening = Promise.withResolvers<typeof kv>()
  const limiter = adapters.rateLimitStore(opening.promise)
  await kv.set("limit/ann", "3")
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const late = rejection("DeadlineExceeded", limiter.resetKey("ann"))
  vi.advanceTimersByTime(5000)
  vi.useRealTimers()
  expect((await late).applied).toBe("no")
  opening.resolve(kv)
  await limiter.resetKey("bob")
  expect((await kv.get("limit/ann"))?.text()).toBe("3")
})

/** The twins of the calls for leases. */
import { leaseCalls } from "@distkv/core/internal/contract"
import type { DistKv } from "../api/DistKv.ts"
import type { Runner } from "../running/Runner.ts"
import { makeHeld } from "./Held.ts"
import type { Service } from "./Service.ts"
import { withSlipChecks } from "./SlipChecks.ts"

export const makeLeaseCalls = (kv: Service, runner: Runner): Pick<DistKv, "lease" | "leases"> => ({
  leases: withSlipChecks<DistKv["leases"]>(kv, leaseCalls, {
    grant: (lease, options) => runner.call("write", options, (rest) => kv.leases.grant(lease, rest)),
    keepAlive: (id, options) => runner.call("write", options, (rest) => kv.leases.keepAlive(id, rest)),
    revoke: (id, options) => runner.call("write", options, (rest) => kv.leases.revoke(id, rest)),
    get: (id, options) => runner.call("read", options, (rest) => kv.leases.get(id, rest)),
    list: (options) => runner.call("read", options, (rest) => kv.leases.list(rest))
  }),
  lease: async (lease, options) => {
    const [{ id, lost, ttl }, task] = await runner.acquire(options, (rest) => kv.lease(lease, rest))
    const describeEnd = (event: string) =>
      ({ _tag: "LeaseNotFound", message: `lease ${id} ${event}`, applied: null, lease: id }) as const
    return { id, ttl, ...makeHeld(runner, task, lost, describeEnd) }
  }
})

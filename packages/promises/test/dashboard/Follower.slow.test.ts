import { randomBytes } from "node:crypto"
import { expect, it } from "vitest"
import { makeDirectory, openForTest } from "../Stores.ts"
import { ask } from "./Calls.ts"

it.each([false, true])("a follower's dashboard has the leader's report, and latencies (thread: %s)", async (thread) => {
  const common = { secret: randomBytes(32).toString("hex"), raft: { port: 0 }, logLevel: "none" } as const
  const leader = await openForTest({ ...common, dataDir: makeDirectory(), bootstrap: true })
  const { members, nodeId } = await leader.status()
  const join = members.map(({ address }) => address)
  const follower = await openForTest({ ...common, dataDir: makeDirectory(), join, expect: 1, thread })
  const dashboard = follower.dashboard({ authorize: () => true })
  await expect.poll(() => ask(dashboard, "GET v1/cluster"), { timeout: 10_000 })
    .toMatchObject({ leader: nodeId, failureTolerance: 0 })
  expect(await ask(dashboard, "GET dashboard/counters")).toHaveProperty("calls.write")
})

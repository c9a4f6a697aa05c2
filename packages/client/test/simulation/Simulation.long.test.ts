/** A few seeds of the client's simulation. `npm run sim -- --clients` runs hundreds. */
import { assert, it } from "@effect/vitest"
import { simulateClients } from "./Simulation.ts"

// fails-with: client-repeats-without-a-number, client-trusts-probes-of-another-connection, client-trusts-a-stuck-copy
it.each([
  [6, "frames to each node"],
  [2, "frames through a proxy"],
  [13, "HTTP by one name"],
  [14, "HTTP through a proxy"],
  [173, "HTTP on kept connections through a balancer"],
  [263, "HTTP through a balancer whose second connection fails too"],
  [20270558, "HTTP through a balancer that picks the bad node three times"],
  [12, "a storm"]
])("seed %i keeps the client's promises: %s", (seed) => {
  const { calls, changes } = simulateClients(seed)
  assert.isAbove(calls, 50)
  assert.isAbove(changes, 20)
})

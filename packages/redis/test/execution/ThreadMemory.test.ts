import { assert, it } from "vitest"
import { ThreadMemory } from "../../src/execution/ThreadMemory.ts"
import { MiB } from "../../src/protocol/Limits.ts"

it("in a container, work waits for the collector after it has taken much memory, and only then", async () => {
  const gauges = [512 * MiB, Infinity].map((limitBytes) => new ThreadMemory({ limitBytes }, () => {}))
  assert.isUndefined(gauges[0]!.collectIfDue())
  const taken = Buffer.allocUnsafeSlow(256 * MiB)
  const waits = gauges.map((gauge) => gauge.collectIfDue())
  assert.deepStrictEqual(waits.map((wait) => wait !== undefined), [true, false])
  await waits[0]
  assert.deepStrictEqual([gauges[0]!.collectIfDue(), taken.length], [undefined, 256 * MiB])
})

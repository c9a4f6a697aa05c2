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

it("the room is measured again after 100 ms, or when the keys have grown or shrunk by 256 KiB", () => {
  let now = 0
  const gauge = new ThreadMemory({ limitBytes: Infinity }, () => {}, () => now)
  let room = gauge.findRoom(0)
  const isMeasured = (time: number, keyBytes: number): boolean => {
    now = time
    return room !== (room = gauge.findRoom(keyBytes))
  }
  const steps = [[99, 0], [100, 0], [100, MiB / 8], [100, MiB / 4], [199, MiB / 4], [199, 0]] as const
  assert.deepStrictEqual(steps.map(([time, bytes]) => isMeasured(time, bytes)), [false, true, false, true, false, true])
})

it.for<[string, (gauge: ThreadMemory) => unknown]>([
  ["a flush", (gauge) => [gauge.findRoom(0), gauge.collectIfDue(10)]],
  ["much output", (gauge) => gauge.collectIfDue(MiB / 4)]
])("a small batch looks for no garbage, but %s does at once", async ([, work]) => {
  const gauge = new ThreadMemory({ limitBytes: 2 ** 40 }, () => {}, () => 0)
  gauge.findRoom(MiB)
  assert.isUndefined(gauge.collectIfDue(10))
  const taken = Buffer.allocUnsafeSlow(1024 * MiB)
  assert.isUndefined(gauge.collectIfDue(10))
  work(gauge)
  assert.isTrue(gauge.isCollecting)
  await gauge.collectIfDue()
  assert.deepStrictEqual([gauge.isCollecting, taken.length], [false, 1024 * MiB])
})

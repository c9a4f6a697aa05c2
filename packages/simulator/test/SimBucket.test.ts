import { Effect, Exit } from "effect"
import { describe, expect, it } from "vitest"
import { objectStoreLaws } from "../src/bucket/ObjectStoreLaws.ts"
import { roughBucket, SimBucket } from "../src/bucket/SimBucket.ts"
import { SimWorld } from "../src/world/SimWorld.ts"

const bytes = Uint8Array.of(1)

describe("the simulated bucket", () => {
  for (const { check, name } of objectStoreLaws) {
    it(`law: ${name}`, () => {
      const world = new SimWorld({ seed: 1 })
      const bucket = new SimBucket(world)
      const exit = world.runEffect(check(bucket.client(world.root, "a"), bucket.client(world.root, "b")), 600_000)
      expect(exit).toEqual(Exit.void)
    })
  }

  it("lets a request take effect after its node has crashed", () => {
    const world = new SimWorld({ seed: 1 })
    const bucket = new SimBucket(world)
    const host = world.host("a")
    bucket.script = () => ({ arrivalsMs: [5_000], end: { _tag: "Failure", ms: 10 } })
    expect(world.runEffect(bucket.client(host).create("late", bytes), 100, host)?._tag).toBe("Failure")
    host.crash()
    expect(bucket.keys()).toEqual([])
    world.run(5_000)
    expect(bucket.keys()).toEqual(["late"])
  })

  it("cuts off one client, and not the others", () => {
    const world = new SimWorld({ seed: 1 })
    const bucket = new SimBucket(world)
    bucket.cut("a")
    for (const name of ["a", "b"]) world.runEffect(bucket.client(world.root, name).create(name, bytes), 1_000)
    expect(bucket.keys()).toEqual(["b"])
  })

  it("gives every combination of answer and effect when it is rough", () => {
    const world = new SimWorld({ seed: 1 })
    const bucket = new SimBucket(world, { faults: roughBucket })
    const answers = Array.from({ length: 1_000 }, (_, i) => {
      const call = Effect.orElseSucceed(bucket.client(world.root).create(`k${i}`, bytes), () => "failed")
      const exit = world.runEffect(call, 60_000)
      return exit?._tag === "Success" ? exit.value : "silent"
    })
    world.run(60_000)
    expect([...new Set(answers.map((answer, i) => `${answer}, ${bucket.objects.has(`k${i}`)}`))].sort()).toEqual(
      ["failed, false", "failed, true", "false, true", "silent, false", "silent, true", "true, true"]
    )
  })
})

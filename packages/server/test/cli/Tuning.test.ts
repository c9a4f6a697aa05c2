/** Tests the options that the launcher gives to processes that run nodes. */
import { assert, describe, it } from "@effect/vitest"

const tuning: {
  readonly chooseHeapOptions: (given: ReadonlyArray<string>, memoryLimit: number | undefined) => ReadonlyArray<string>
  readonly chooseBufferOption: (given: ReadonlyArray<string>, nodeVersion: string) => string | undefined
} = await import(new URL("../../bin/tuning.mjs", import.meta.url).href)

describe("the options of V8", () => {
  it("fit the heap to the memory limit of a container", () => {
    const sizes = (limit: number | undefined) =>
      tuning.chooseHeapOptions([], limit).filter((option) => option.includes("space"))
    for (const limit of [undefined, 0, 2 ** 64, 2 ** 29]) {
      assert.deepStrictEqual(sizes(limit), ["--max-semi-space-size=16", "--initial-old-space-size=128"])
    }
    assert.deepStrictEqual(sizes(2 ** 28), ["--max-semi-space-size=8"])
    assert.deepStrictEqual(sizes(2 ** 24), ["--max-semi-space-size=1"])
  })

  it("count buffers as heap on the versions of Node that can, unless the user has decided", () => {
    const option = "--external-memory-accounted-in-global-limit"
    const chosen = ["24.2.0", "25.9.0", "26.15.1", "27.0.0"].map((version) => tuning.chooseBufferOption([], version))
    assert.deepStrictEqual(chosen, [option, option, option, undefined])
    assert.isUndefined(tuning.chooseBufferOption([`--no${option.slice(1)}`], "26.15.1"))
  })
})

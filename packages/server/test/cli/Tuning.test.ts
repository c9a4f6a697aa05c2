/** Tests the options that the launcher gives to processes that run nodes. */
import { assert, describe, it } from "@effect/vitest"

const tuning: {
  readonly readNamedMemory: (args: ReadonlyArray<string>, variables: Record<string, string>) => number | undefined
  readonly chooseHeapOptions: (given: ReadonlyArray<string>, memoryLimit: number | undefined) => ReadonlyArray<string>
  readonly chooseCodeOptions: (given: ReadonlyArray<string>, nodeVersion: string) => ReadonlyArray<string>
  readonly chooseBufferOption: (given: ReadonlyArray<string>, nodeVersion: string) => string | undefined
  readonly chooseStreamingOption: (command: string, given: ReadonlyArray<string>, node: string) => string | undefined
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

  it("go by a limit that a flag or a variable names", () => {
    const variables = { DISTKV_CONTAINER_MEMORY: "1GiB", DISTKV_REDIS_CONTAINER_MEMORY: "500MB" }
    assert.strictEqual(tuning.readNamedMemory(["start", "--container-memory", "256MiB"], variables), 2 ** 28)
    assert.strictEqual(tuning.readNamedMemory(["start", "--container-memory=300000000"], {}), 3e8)
    assert.strictEqual(tuning.readNamedMemory(["run", "--", "app", "--container-memory=2GB"], variables), 2 ** 30)
    assert.strictEqual(tuning.readNamedMemory([], { ...variables, DISTKV_CONTAINER_MEMORY: "" }), 5e8)
    assert.isUndefined(tuning.readNamedMemory(["--container-memory", "plenty"], {}))
  })

  it("keep compiled code on the versions of Node that can, unless the user has decided", () => {
    const all = ["--no-flush-bytecode", "--invocation-count-for-turbofan=1000"]
    const chosen = ["20.19.0", "22.13.0", "26.15.1", "27.0.0"].map((version) => tuning.chooseCodeOptions([], version))
    assert.deepStrictEqual(chosen, [[], all, all, []])
    assert.deepStrictEqual(tuning.chooseCodeOptions(all, "24.2.0"), [])
    assert.deepStrictEqual(tuning.chooseCodeOptions(["--flush-bytecode"], "24.2.0"), all.slice(1))
    assert.deepStrictEqual(tuning.chooseCodeOptions(["--invocation_count_for_turbofan=5"], "24.2.0"), all.slice(0, 1))
  })

  it.each(["import", "list"])("keep the young generation of %s small, unless the user has sized it", (command) => {
    const chosen = ["22.13.0", "24.2.0", "27.0.0"].map((version) => tuning.chooseStreamingOption(command, [], version))
    assert.deepStrictEqual(chosen, ["--semi-space-growth-factor=1", "--semi-space-growth-factor=1", undefined])
    assert.isUndefined(tuning.chooseStreamingOption(command, ["--max_semi_space_size=8"], "24.2.0"))
    assert.isUndefined(tuning.chooseStreamingOption("start", [], "24.2.0"))
  })

  it("count buffers as heap on the versions of Node that can, unless the user has decided", () => {
    const option = "--external-memory-accounted-in-global-limit"
    const chosen = ["24.2.0", "25.9.0", "26.15.1", "27.0.0"].map((version) => tuning.chooseBufferOption([], version))
    assert.deepStrictEqual(chosen, [option, option, option, undefined])
    assert.isUndefined(tuning.chooseBufferOption([`--no${option.slice(1)}`], "26.15.1"))
  })
})

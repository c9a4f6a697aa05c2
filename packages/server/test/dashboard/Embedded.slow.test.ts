import { Effect, Schedule } from "effect"
import { assert, describe, it } from "vitest"
import { chromiumFile } from "./Chromium.ts"
import { expectText, memoryNode, sharedBrowser } from "./Visits.ts"

describe.runIf(chromiumFile !== undefined)("the dashboard of an embedded node", () => {
  const visit = sharedBrowser()

  it("shows the latencies of calls that pass no server, and advises in terms of options", async () => {
    const { kv, run, url } = await memoryNode()
    await run(
      Effect.forkScoped(Effect.repeat(Effect.andThen(kv.set("k", "v"), kv.get("k")), Schedule.spaced("50 millis")))
    )
    const page = await visit(url)
    await expectText(page.locator("main"), "give it the options peers and secret")
    await expectText(page.locator("main"), /Write latency (0\.0*)?[1-9]/)
    await expectText(page.locator("main"), /Read latency (0\.0*)?[1-9]/)
    assert.notInclude(await page.locator("main").innerText(), "--peers")
  }, 120_000)
})

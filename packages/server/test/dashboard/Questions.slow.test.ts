/** The dashboard does what its question has said, however long that stays open. */
import { describe, it, onTestFinished } from "vitest"
import { chromiumFile } from "./Chromium.ts"
import { startService } from "./OnCall.ts"
import { button, expectText, region, sharedBrowser } from "./Visits.ts"

describe.runIf(chromiumFile !== undefined)("a question about all jobs", () => {
  const visit = sharedBrowser()

  it("leaves out those that are added while it is open", { timeout: 300_000 }, async () => {
    const { step, stop, url } = await startService(1)
    onTestFinished(stop)
    await step("fill", { name: "exports", jobs: 2 })
    const page = await visit(`${url}/login`)
    await region(page, "Queues").getByRole("link", { name: "exports" }).click()
    await button(page, "Cancel all 2").click()
    await step("fill", { name: "exports", jobs: 5 })
    await expectText(region(page, "Jobs"), "Cancel all 7")
    await button(page, "Cancel 2 jobs").click()
    await expectText(page.locator(".outcome"), "Cancelled 2 jobs.")
    await expectText(region(page, "Jobs"), "Cancel all 5")
  })
})

/** SIGQUIT stops nginx, but only asks Java for a thread dump. These tests wait until `distkv run` can tell which. */
import { describe, expect, it } from "vitest"
import { patienceMs, Project } from "./Project.ts"

describe.runIf(process.platform === "linux")("after a SIGQUIT that all outlive", { timeout: 4 * patienceMs }, () => {
  it("a crash of the service still ends its helper", async () => {
    const project = new Project({ "start.sh": "node service.mjs helper &\nnode service.mjs service 3 &\nwait -n\n" })
    const run = project.start("exec distkv run -- bash start.sh")
    await Promise.all([run.awaitService(), run.awaitService("helper")])
    run.child.kill("SIGQUIT")
    await Promise.all([run.awaitText(/service got SIGQUIT/), run.awaitText(/helper got SIGQUIT/)])
    project.finish("service")
    await run.awaitText(/helper got SIGTERM/)
    project.finish("helper")
    expect(await run.ended()).toBe(3)
  })
})

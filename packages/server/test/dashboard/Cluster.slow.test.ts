import { DistKvClient } from "@distkv/client"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { startCluster } from "../process/TestCluster.ts"
import { temporaryDirectory, testLimitMs } from "../process/TestNode.ts"
import { chromiumFile } from "./Chromium.ts"
import { createToken, expectText, expectTexts, keyLink, region, sharedBrowser, signIn } from "./Visits.ts"

describe.runIf(chromiumFile !== undefined)("the dashboard of a real cluster", () => {
  const visit = sharedBrowser()

  it.live("follows the loss of the leader, of the quorum and of its own node", () =>
    Effect.gen(function*() {
      const cluster = yield* startCluster(yield* temporaryDirectory, ["n1", "n2", "n3"])
      const leader = yield* cluster.leader
      const [own = "", other = ""] = [...cluster.nodes.keys()].filter((id) => id !== leader)
      const node = cluster.nodes.get(own)!
      const token = yield* Effect.promise(() => createToken(node.ready.http, { name: "ops", role: "write" }))
      const client = yield* DistKvClient.make({ endpoints: [node.ready.http], token })
      const calls = Effect.andThen(client.set("k", "kept"), client.get("k"))
      yield* Effect.forkScoped(Effect.repeat(Effect.result(calls), Schedule.spaced("100 millis")))
      const kill = (id: string) => process.kill(cluster.nodes.get(id)!.pid, "SIGKILL")
      yield* Effect.promise(async () => {
        const page = await visit(node.ready.http)
        await signIn(page, token)
        const headers = { authorization: `Bearer ${token}` }
        const counters = await fetch(`${node.ready.http}/dashboard/counters`, { headers })
        assert.propertyVal(await counters.json(), "startedWith", "flags")
        const problems = region(page, "Problems")
        await expectTexts(page.locator("[data-label=Health]"), ["healthy", "healthy", "healthy"])
        for (const chart of await page.locator(".readings").all()) await expectText(chart, /^(0\.)?[1-9]/)

        kill(leader)
        await expectText(region(page, "Events"), new RegExp(`(${own}|${other}) (became|is) the leader`))
        await expectText(problems, new RegExp(`${leader} is unreachable Start it again.*One more failure`))
        await expectText(
          page.locator("tbody tr"),
          new RegExp(`^${leader} .* unreachable .*( ago|not since the election)`, "m")
        )

        kill(other)
        await expectText(problems, `Quorum lost: ${own} reaches only 1 of 3 voters`)
        await expectText(page.getByRole("status"), "No leader")
        await page.goto(keyLink(node.ready.http, "k"))
        await page.reload()
        await expectTexts(page.locator("pre"), ["kept"])
        await expectText(problems, "may be out of date")
        await page.goto(`${node.ready.http}/#/queues`)
        await expectTexts(region(page, "Queues"), ["Queues The queues cannot be read now. This page keeps trying."])

        await page.context().setOffline(true)
        await expectText(page.getByRole("status"), "Disconnected")
        await page.context().setOffline(false)
        await expectText(page.getByRole("status"), "No leader")
        kill(own)
        await expectText(problems, new RegExp(`^${own}, which serves this page, does not answer.*Open ${other}`))
      })
    }), testLimitMs)
})

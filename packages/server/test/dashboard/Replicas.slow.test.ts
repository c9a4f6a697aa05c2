import { describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as path from "node:path"
import { drawPorts } from "../../src/plan/FreePorts.ts"
import { startNode, temporaryDirectory, testLimitMs } from "../process/TestNode.ts"
import { chromiumFile } from "./Chromium.ts"
import { expectText, expectTexts, region, sharedBrowser } from "./Visits.ts"

describe.runIf(chromiumFile !== undefined)("the dashboard of real replicas", () => {
  const visit = sharedBrowser()

  it.live(
    "follows the founding, a replacement, another cluster and the loss of the quorum",
    () =>
      Effect.gen(function*() {
        const dir = yield* temporaryDirectory
        const peers = (yield* drawPorts("127.0.0.1", 3))!.map((port) => `127.0.0.1:${port}`)
        const [atA = "", atB = "", atC = ""] = peers
        const start = (id: string, raft: string, flags = ["--peers", peers.join()]) =>
          startNode(path.join(dir, id), ["--node-id", id, "--raft", raft, ...flags], {
            env: { DISTKV_SECRET: "s".repeat(32) }
          })

        const a = yield* start("a", atA)
        const page = yield* Effect.promise(() => visit(a.ready.http))
        const [problems, verdict] = [region(page, "Problems"), page.getByRole("status")]
        const missing = region(page, "Missing addresses").locator("[data-label=Address]")
        const members = region(page, "Members")
        yield* Effect.promise(async () => {
          await expectText(problems, /^a is waiting for a cluster.*no cluster can be founded yet: no answer from 127/)
          await expectTexts(verdict, ["Waiting"])
          await expectTexts(missing, [atB, atC])
        })

        const [b, c] = yield* Effect.all([start("b", atB), start("c", atC)], { concurrency: 2 })
        // Before the founding, a fourth replica could become one of the voters.
        yield* a.serves
        const d = yield* start("d", "127.0.0.1:0")
        const standby = members.locator("tbody tr", { hasText: /standby\s*healthy/ }).locator("b")
        yield* Effect.promise(async () => {
          await expectText(members, /Voters 3 \(expect 3\) May fail 1 of 3/)
          await expectTexts(standby, ["d"])
          await expectTexts(missing, [])
        })

        yield* Effect.andThen(c.signal("SIGKILL"), c.ended)
        yield* Effect.promise(async () => {
          await expectText(
            region(page, "Automatic changes"),
            /\d\d:\d\d:\d\d d became a voter It takes the place of c\..* c became a learner It has been silent for/
          )
          await expectText(members.locator("tbody tr"), /^c \S+ standby silent/m)
          await expectTexts(missing, [atC])
          // A busy machine may stall a leader, which is a warning of its own.
          await expectTexts(problems.locator("strong").filter({ hasNotText: /stalled|changes often|log write/ }), [])
        })

        yield* start("other", atC, ["--bootstrap"])
        yield* Effect.promise(async () => {
          await expectText(problems, new RegExp(`^a has met another cluster.*${atC} belongs to cluster [0-9a-f]{32}`))
          await expectTexts(verdict, ["Two clusters"])
        })

        yield* Effect.andThen(b.signal("SIGKILL"), d.signal("SIGKILL"))
        yield* Effect.promise(async () => {
          await page.reload()
          await expectText(problems, /Quorum lost: a reaches only 1 of 3 voters.*its voters b, d cannot be reached/)
          await expectText(problems, /--force-new-cluster.* loses all writes/)
        })
      }),
    testLimitMs
  )
})

/** A user's tests of a whole program with the `explore` of the eighth release. They pass on 0.8.0. */
import { type App, ExplorationFailed, explore, program, type Step } from "@distkv/promises/testing"
import { assert, expect, it } from "vitest"

type Visits = { readonly release: string | undefined }

const entry = new URL("visits.ts", import.meta.url)
const options = { env: { RELEASE: "8" }, fetch: () => Promise.resolve(new Response("2")) }

const visit = async (app: App<Visits>): Promise<unknown> => (await app.fetch("/", { method: "POST" })).json()

const exploreVisits = (retries: boolean, steps: ReadonlyArray<Step>, files: URL | readonly [URL, URL] = entry) =>
  explore(({ always }) => ({
    service: program<Visits>(files, options),
    setup: (kv) => kv.set("visits", "10"),
    actions: { visit: (app) => retries ? visit(app).catch(() => visit(app)) : visit(app) },
    model: { initial: 10, visit: (sum) => [sum + 2, sum + 2] },
    verify: async ({ kv, module }) => always(module.release === "8" && await kv.get("visits") !== null, "it runs")
  }), { seed: 1, steps, reportDir: false })

const lostAnswer: ReadonlyArray<Step> = [
  { at: 1000, node: "n2", call: "visit", n: 1 },
  { at: 1000, node: "n2", fault: "isolate", ms: 8000, when: "during txn" }
]

it("steps repeat a visit that counts twice, and pass after its repair", async () => {
  const error = await exploreVisits(true, lostAnswer).catch((thrown: unknown) => thrown)
  assert(error instanceof ExplorationFailed, String(error))
  assert.strictEqual(error.reason, "model")
  expect(await exploreVisits(false, lostAnswer)).toMatchObject({ runs: 1, actions: { visit: { failed: 1 } } })
})

it("a rollout serves after a restart", async () => {
  const steps: ReadonlyArray<Step> = [
    { at: 1000, node: "n1", fault: "restart", ms: 500 },
    { at: 9000, node: "n1", call: "visit", n: 1 }
  ]
  expect(await exploreVisits(false, steps, [entry, entry])).toMatchObject({ actions: { visit: { succeeded: 1 } } })
})

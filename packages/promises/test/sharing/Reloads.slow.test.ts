/** Workers and schedules that a hot reload declares again, on a new handle from a new copy of the package. */
import { assert, expect, it } from "vitest"
import { makeDirectory, openForTest } from "../Stores.ts"
import { startOwner, startUser } from "./User.ts"

// fails-with: replaces-only-on-one-handle
it.for(["shared", "connect"])("the new handlers take over, until their handle is closed (%s)", async (kind) => {
  const dataDir = makeDirectory()
  const url = kind === "connect" ? (await openForTest({ dataDir, http: { port: 0 } })).url : null
  const seen = await startUser().run(
    async (kit, dataDir, url) => {
      const runs: Array<string> = []
      const evaluate = async ({ connect, open }: Pick<typeof kit, "open" | "connect">, version: string) => {
        const options = { logLevel: "error" } as const
        const kv = await (url ? connect({ ...options, endpoints: [url] }) : open({ ...options, dataDir, shared: true }))
        kv.queue<string>("mails").work(({ data }) => runs.push(`${data} ${version}`), { replace: true })
        kv.cron(
          "tick",
          "* * * * * *",
          () => kv.queue("mails").addMany(Array.from({ length: 5 }, () => ({ data: version })))
        )
        return kv
      }
      /** The first runs may stem from before the change. */
      const collect = async (): Promise<Array<string>> => {
        for (runs.length = 0; runs.length < 25;) await new Promise((resolve) => setTimeout(resolve, 20))
        return [...new Set(runs.slice(15))]
      }
      await evaluate(kit, "old")
      const reloaded = await evaluate(await kit.loadCopy(), "new")
      const during = await collect()
      await reloaded.close()
      return [during, await collect()]
    },
    dataDir,
    url
  )
  assert.deepStrictEqual(seen, [["new new"], ["old old"]])
})

it("a second worker of a queue is warned of, unless it says whether it replaces the first", async () => {
  const dataDir = makeDirectory()
  const warnings = await (await startOwner({ dataDir })).run(async ({ kv, loadCopy }, dataDir) => {
    const logged: Array<string> = []
    const { open } = await loadCopy()
    const again = await open({ dataDir, shared: true, logLevel: "warn", log: ({ message }) => logged.push(message) })
    for (const replace of [undefined, true, false]) {
      for (const handle of [kv, again]) handle.queue(`replace ${replace}`).work(() => {}, { replace })
    }
    await kv.queue("closed").work(() => {}).close()
    again.queue("closed").work(() => {})
    return logged
  }, dataDir)
  expect(warnings).toEqual([expect.stringMatching(/"replace undefined".*\{ replace: true \}/)])
})

import { assert, expect, it } from "vitest"
import { connect } from "../../src/index.ts"
import { forEachKind } from "../Kinds.ts"
import { makeDirectory, openForTest } from "../Stores.ts"
import { ask, send } from "./Calls.ts"

const patiently = { timeout: 60_000 }

forEachKind((store) =>
  it("serves jobs, metrics, the cluster, keys and watches", async () => {
    const kv = store()
    const [mails, dashboard] = [kv.queue("mails"), kv.dashboard({ authorize: () => true, access: "admin" })]
    await ask(dashboard, "POST dashboard/queues/pause&name=mails")
    await Promise.all(Array.from({ length: 30 }, (_, n) => mails.add(n)))
    mails.work(() => kv.increment("sent"), { concurrency: 8 })
    const lines = ['distkv_queue_waiting_jobs{queue="mails"} 30', "distkv_raft_has_leader 1", "distkv_jobs_readable 1"]
    assert.includeMembers((await kv.metrics({ format: "prometheus" })).split("\n"), lines)
    await ask(dashboard, "POST dashboard/queues/resume&name=mails")
    await expect.poll(() => ask(dashboard, "GET dashboard/queues/activity"), patiently).toMatchObject({
      queues: [{ completed: 30 }]
    })
    assert.strictEqual((await ask(dashboard, "GET v1/cluster")).role, "leader")
    assert.isAbove((await ask(dashboard, "GET dashboard/counters")).node.keys, 0)

    const headers = { "distkv-dashboard": "1", "accept": "application/x-ndjson" }
    const watch = (await send(dashboard, "GET v1/watch&key=a+b", { headers })).body!.pipeThrough(
      new TextDecoderStream()
    )
    let seen = ""
    for await (const text of watch) {
      if (seen === "") await ask(dashboard, "POST v1/kv&key=a+b&method=PUT", { body: "v".repeat(200_000) })
      if ((seen += text).includes('"changes"')) break
    }
    assert.include(seen, '"changes"')
    assert.lengthOf((await kv.get("a b"))!.text(), 200_000)
    assert.lengthOf(
      await (await send(kv.dashboard({ authorize: () => true, access: "read" }), "GET v1/kv&key=a+b")).text(),
      200_000
    )
  })
)

it("a token for one queue completes its jobs without the charts, and gets the node's metrics", async () => {
  const { url } = await openForTest({ dataDir: makeDirectory(), http: { port: 0 }, logLevel: "none" })
  const createToken = async (rights: object, headers = {}): Promise<string> => {
    const request = {
      method: "POST",
      headers: { "content-type": "application/json", ...headers },
      body: JSON.stringify(rights)
    }
    return JSON.parse(await (await fetch(`${url}/v1/tokens`, request)).text()).token
  }
  const authorization = `Bearer ${await createToken({ name: "root", role: "admin" })}`
  const token = await createToken({ name: "mailer", role: "write", prefixes: ["queue/mails/"] }, { authorization })
  await using kv = await connect({ endpoints: [url!], token, logLevel: "none" })
  const mails = kv.queue("mails", { keepCompleted: "1h" })
  mails.work(({ attempt }) => attempt)
  for (const id of ["a", "b"]) {
    await mails.add(null, { id })
    assert.strictEqual(await mails.result(id), 1)
  }
  assert.match(await kv.metrics({ format: "prometheus" }), /^distkv_raft_has_leader 1.*^distkv_jobs_readable 0/ms)
  assert.strictEqual(
    (await send(kv.dashboard({ authorize: () => true, access: "admin" }), "GET v1/kv&key=other")).status,
    403
  )
})

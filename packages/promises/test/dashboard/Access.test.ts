import { assert, it } from "vitest"
import { DistKvError } from "../../src/index.ts"
import { openForTest, rejection } from "../Stores.ts"
import { ask, send } from "./Calls.ts"

const reads = ["", "/schedules", "/activity", "/search&id=x"].map((route) => `GET dashboard/queues${route}`)
const queueReads = ["queue", "job&id=x", "jobs&state=failed", "failed"].map((route) => `GET dashboard/queues/${route}`)
const changes = ["retry&id=x", "drop&all=failed", "cancel&id=x", "run-now&id=x", "pause", "resume", "trigger"].map((
  route
) => `POST dashboard/queues/${route}`)
const keyCalls = [
  "GET v1/kv",
  "GET v1/watch",
  "GET dashboard/leases",
  "GET v1/leases/1",
  "GET dashboard/workflows",
  "POST v1/kv&key=a&method=PUT",
  "DELETE v1/kv&key=a"
]

it("only a request for which authorize gives true gets the page, reads or changes anything", async () => {
  const kv = await openForTest({ memory: true, logLevel: "none" })
  const askAll = (options: unknown) =>
    Promise.all([
      kv.dashboard(options as never).fetch(new Request("http://127.0.0.1:3000/admin")),
      ...["GET dashboard/queues", "POST dashboard/queues/pause&name=a"].map((line) =>
        send(kv.dashboard(options as never), line)
      )
    ])
  const listStatuses = async (authorize: unknown) => (await askAll({ authorize })).map(({ status }) => status)
  for (const response of await askAll(undefined)) {
    assert.strictEqual(response.status, 403)
    assert.include(await response.text(), "lacks the option authorize")
  }
  for (
    const authorize of [() => false, async () => false, () => undefined, () => new Response(null, { status: 401 })]
  ) {
    assert.deepStrictEqual(await listStatuses(authorize), [403, 403, 403])
  }
  for (const authorize of [() => assert.fail("broken"), async () => assert.fail("broken")]) {
    assert.deepStrictEqual(await listStatuses(authorize), [500, 500, 500])
  }
  assert.isNull(await kv.get("queue/a/paused"))
  const dashboard = kv.dashboard({ authorize: async (request: Request) => request.method === "GET" })
  assert.strictEqual((await send(dashboard, "GET dashboard/queues")).status, 200)
  assert.strictEqual((await send(dashboard, "POST dashboard/queues/pause&name=a")).status, 403)
})

it("by default, no prefix, name or cursor shows or changes a key outside the queues", async () => {
  const kv = await openForTest()
  const stamp = "failed/0000000000001000"
  for (const base of ["sess/secret", "queue0/secret", "queue", "secret"]) {
    const entries = [[`${base}/element/x`, stamp], [`${base}/settled/${stamp}/x`, "hidden"]] as const
    await kv.setMany(base === "queue" ? [[base, "hidden"]] : entries)
  }
  const listOthers = async () =>
    (await kv.list({})).entries.filter(({ key }) => !key.startsWith("queue/")).map((
      { key, modRevision }
    ) => [key, modRevision])
  const [before, dashboard] = [await listOthers(), kv.dashboard({ authorize: () => true })]
  const names = ["secret", "../sess/secret", "%00", ""]
  const lines = [
    ...reads,
    ...[...queueReads, ...changes].flatMap((line) => names.map((name) => `${line}&name=${name}`))
  ]
  for (const line of lines) {
    for (const prefix of ["sess/", "", "queue", "queue/../sess/"]) {
      assert.strictEqual((await send(dashboard, `${line}&prefix=${prefix}`)).status, 403, line)
    }
    for (const more of ["", "&after=", "&after=../sess/", "&after=%F4%8F%BF%BF", "&prefix=queue/&prefix=sess/"]) {
      const response = await send(dashboard, line + more)
      assert.isBelow(response.status, 500, line + more)
      assert.notMatch(await response.text(), /hidden|"failed":1/, line + more)
    }
  }
  for (const line of keyCalls) assert.strictEqual((await send(dashboard, line)).status, 403, line)
  assert.deepStrictEqual(await listOthers(), before)
  assert.include(
    (await ask(kv.dashboard({ authorize: () => true, prefix: "sess/" }), "GET dashboard/queues/failed&name=secret"))
      .items[0].payload,
    "hidden"
  )
})

it("read changes nothing, a GET changes nothing, and admin reaches only what the page needs", async () => {
  const kv = await openForTest()
  const [read, admin] = [
    kv.dashboard({ authorize: () => true, access: "read" }),
    kv.dashboard({ authorize: () => true, access: "admin" })
  ]
  const { revision } = await kv.set("a", "b")
  for (const line of [...changes.map((one) => `${one}&name=a`), ...keyCalls.slice(-2)]) {
    assert.strictEqual((await send(read, line)).status, 403, line)
    await (await send(admin, line.replace(/^\w+/, "GET"))).text()
  }
  for (const line of ["GET v1/tokens", "POST v1/txn", "GET v1/snapshot", "GET v1/leases/1/../../tokens"]) {
    assert.strictEqual((await send(admin, line)).status, 403, line)
  }
  assert.strictEqual((await kv.status()).revision, revision)
})

it("a request from another site changes nothing, even if the application allows CORS", async () => {
  const kv = await openForTest()
  const pause = async (headers: Record<string, string>) =>
    (await send(kv.dashboard({ authorize: () => true }), "POST dashboard/queues/pause&name=a", { headers })).status
  const own = { "distkv-dashboard": "1" }
  assert.strictEqual(await pause({}), 403)
  for (const site of ["cross-site", "same-site"]) {
    assert.strictEqual(await pause({ ...own, "sec-fetch-site": site }), 403)
  }
  for (const origin of ["http://127.0.0.1:3001", "null"]) {
    assert.strictEqual(await pause({ ...own, origin, "x-forwarded-host": "127.0.0.1:3001" }), 403)
  }
  assert.isNull(await kv.get("queue/a/paused"))
  assert.strictEqual(await pause({ ...own, origin: "http://127.0.0.1:3000" }), 200)
  assert.strictEqual(await pause({ ...own, "origin": "https://127.0.0.1", "sec-fetch-site": "same-origin" }), 200)
})

it("refuses wrong options and parameters, and answers 503 after close", async () => {
  const kv = await openForTest()
  for (
    const options of [null, { authorize: true }, { access: "all" }, { acces: "read" }, { prefix: "" }, {
      stuckAfter: 0
    }, {
      stuckAfter: "x"
    }]
  ) {
    assert.throws(() => kv.dashboard(options as never), DistKvError as never)
  }
  await rejection("InvalidRequest", kv.metrics({ format: "text" } as never))
  await rejection("InvalidRequest", kv.dashboard({ authorize: () => true }).fetch({} as never))
  for (
    const route of ["drop", "drop&all=waiting", "cancel&id=x&all=waiting", "cancel&id=x&running=1", "cancel&handle=x"]
  ) {
    assert.strictEqual(
      (await send(kv.dashboard({ authorize: () => true }), `POST dashboard/queues/${route}&name=a`)).status,
      400,
      route
    )
  }
  await kv.close()
  assert.strictEqual((await send(kv.dashboard({ authorize: () => true }), "GET dashboard/queues")).status, 503)
})

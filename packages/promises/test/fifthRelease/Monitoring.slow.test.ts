/** A program of the fifth release that serves the dashboard and the metrics itself. */
import type { Dashboard, DashboardOptions } from "@distkv/promises"
import express from "express"
import { once } from "node:events"
import type { AddressInfo } from "node:net"
import { assert, expect, it } from "vitest"
import { eventually, openStore, signal } from "./Store.ts"

/** Calls a route as the dashboard's page does. No server is asked: `fetch` is the handler. */
const call = (dashboard: Dashboard, method: string, query: string): Promise<Response> =>
  dashboard.fetch(new Request(`http://127.0.0.1/admin?api=${query}`, { method, headers: { "distkv-dashboard": "1" } }))

it("Express serves the dashboard below its own path", async () => {
  await using kv = await openStore()
  const options: DashboardOptions = { prefix: "shop/queue/", stuckAfter: "77s" }
  await using server = express().use("/admin/jobs", kv.dashboard(options)).listen(0, "127.0.0.1")
  await once(server, "listening")
  const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/admin/jobs`)
  assert.strictEqual(response.status, 200)
  assert.include(response.headers.get("content-type"), "text/html")
  const page = await response.text()
  for (const option of [encodeURIComponent("shop/queue/"), "77000"]) assert.isTrue(page.includes(option), option)
})

it.each(
  [
    [undefined, { showsKeys: false, changesKeys: false, changesJobs: true }],
    ["jobs", { showsKeys: false, changesKeys: false, changesJobs: true }],
    ["read", { showsKeys: true, changesKeys: false, changesJobs: false }],
    ["admin", { showsKeys: true, changesKeys: true, changesJobs: true }]
  ] as const
)("a dashboard with the access %s allows %o", async (access, expected) => {
  await using kv = await openStore()
  const queue = kv.queue("mails")
  await Promise.all([kv.set("a", "1"), queue.add("hello", { id: "m" })])
  const dashboard = kv.dashboard({ access })
  expect(await (await call(dashboard, "GET", "dashboard/queues")).json()).toMatchObject({ items: [{ name: "mails" }] })
  const shown = await call(dashboard, "GET", "v1/kv&key=a")
  await shown.text()
  await (await call(dashboard, "DELETE", "v1/kv&key=a")).text()
  await (await call(dashboard, "POST", "dashboard/queues/cancel&name=mails&id=m")).text()
  assert.deepStrictEqual(
    { showsKeys: shown.ok, changesKeys: await kv.get("a") === null, changesJobs: await queue.get("m") === null },
    expected
  )
})

it("the metrics for Prometheus cover the queues and schedules of a prefix", async () => {
  await using kv = await openStore()
  const queue = kv.queue("mails")
  await queue.addMany([{ data: 1 }, { data: 2 }, { data: 3, delay: "1h" }])
  await queue.pause()
  await kv.cron("report", "@yearly", () => undefined, { prefix: "shop/queue/" }).pause()
  expect((await kv.metrics({ format: "prometheus", signal })).split("\n")).toEqual(expect.arrayContaining([
    "distkv_jobs_readable 1",
    'distkv_queue_waiting_jobs{queue="mails"} 2',
    'distkv_queue_delayed_jobs{queue="mails"} 1',
    'distkv_queue_waiting_elements{queue="mails"} 3',
    'distkv_queue_paused{queue="mails"} 1'
  ]))
  const readShop = () => kv.metrics({ format: "prometheus", prefix: "shop/queue/" })
  await eventually(readShop).toContain('distkv_schedule_paused{schedule="report"} 1')
  assert.notInclude(await readShop(), "mails")
})

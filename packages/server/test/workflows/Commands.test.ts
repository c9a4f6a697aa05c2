/** `distkv workflows`, `distkv queues` and their metrics, on what Effect's real engine has stored. */
import { DistKv, DistKvLayer } from "@distkv/core"
import { Effect, Layer, ManagedRuntime, Scope } from "effect"
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { HttpServer } from "../../src/HttpServer.ts"
import { runInProcess } from "../cli/InProcess.ts"
import { openOffice, storeLateSchedule } from "./Office.ts"
import { failMail, layerShop, mail, Order, placeOrder, Transfer } from "./Shop.ts"

const runtime = ManagedRuntime.make(
  Layer.merge(HttpServer.layerBound({ port: 0 }), layerShop("app/")).pipe(Layer.provideMerge(DistKvLayer.memory))
)
const hostile = "\u001b[31m\u009b2J\nred"
const ids: Record<string, string> = {}
let url = ""
let queuePrefix = "app/queue/"

beforeAll(async () => {
  url = (await runtime.runPromise(HttpServer)).url
  for (const [id, item] of ["statue", "piano", "sofa", "unicorn", hostile].entries()) {
    ids[item] = await runtime.runPromise(placeOrder(id, item))
  }
})
afterAll(() => runtime.dispose())

const run = (command: "workflows" | "queues", ...args: ReadonlyArray<string>) => {
  const prefix = command === "workflows" ? "app/cluster/" : queuePrefix
  return Effect.runPromise(
    runInProcess([command, "--endpoint", url, "--prefix", prefix, ...args], { isTerminal: true })
  )
}

const runJson = async (...args: Parameters<typeof run>) => {
  const { status, stderr, stdout } = await run(...args, "--json")
  assert.deepStrictEqual([status, stderr], [0, ""])
  return stdout.split("\n").filter((line) => line !== "").map((line) => JSON.parse(line))
}

describe("distkv workflows", () => {
  it("counts the runs by name and state, and names the oldest due message", async () => {
    expect(await runJson("workflows")).toMatchObject([{
      workflows: [
        { name: "Order", running: 1, suspended: 2, succeeded: 1, failed: 1, interrupted: 0 },
        { name: "Shipment", running: 0, suspended: 1, succeeded: 1 }
      ],
      oldestDue: { entityType: "Workflow/Order", entityId: ids["statue"] },
      unreadableRecords: 0
    }])
    assert.match((await run("workflows")).stdout, /^Order +1 +2 +1 +1 +0 +0\n.*\nthe oldest due message has waited/m)
  })

  it("lists the running ones and then the latest, also by state and up to a limit", async () => {
    const list = async (...args: Array<string>) => (await runJson("workflows", ...args)).map((one) => one.executionId)
    assert.deepStrictEqual(
      await list("Order"),
      ["statue", hostile, "unicorn", "sofa", "piano"].map((item) => ids[item])
    )
    assert.deepStrictEqual(await list("Order", "--state", "suspended", "--limit", "1"), [ids["sofa"]])
    assert.deepStrictEqual(await list("--state", "failed"), [ids["unicorn"]])
  })

  it("shows the attempts and the cause of a run", async () => {
    const cause = `{"_tag":"Declined","reason":"over the limit"}`
    expect(await runJson("workflows", "Order", ids["unicorn"]!)).toMatchObject([
      { state: "failed", cause, payload: `{"id":3,"item":"unicorn"}`, startedAt: expect.stringMatching(/^20.*Z$/) },
      { kind: "activity", name: "charge", attempt: 1, state: "failed", cause: expect.stringContaining("timeout") },
      { kind: "activity", name: "charge", attempt: 2, state: "failed", cause }
    ])
    assert.include(await run("workflows", "Order", "missing"), { status: 1, stdout: "" })
  })

  it("says what a run waits for: an activity, a deferred, a child or a sleep", async () => {
    const show = async (name: string, id: string | undefined) => (await runJson("workflows", name, id!))[0]
    assert.deepStrictEqual((await show("Order", ids["statue"])).waitsFor, [{ kind: "activity", name: "carve" }])
    assert.match((await run("workflows", "Order", ids["piano"]!)).stdout, /^waits for +deferred approval$/m)
    const [child] = (await show("Order", ids["sofa"])).waitsFor
    assert.include(child, { kind: "child", name: "Shipment" })
    const { parent, payload, waitsFor: [sleep] } = await show("Shipment", child.executionId)
    assert.deepStrictEqual([parent.executionId, payload, sleep.name], [ids["sofa"], `{"id":2,"hours":48}`, "warehouse"])
    assert.closeTo(Date.parse(sleep.until) - Date.now(), 48 * 3_600_000, 3_600_000)
  })

  it("tells a run that a failure has suspended from those that sleep or wait", async () => {
    const executionId = await runtime.runPromise(Transfer.execute({}, { discard: true }))
    await expect.poll(() => runJson("workflows", "--state", "stalled"), { timeout: 60_000 }).toMatchObject([
      { executionId, state: "suspended", stalled: true, cause: expect.stringContaining("Declined") }
    ])
    expect(await runJson("workflows")).toMatchObject([{ workflows: [{ stalled: 0 }, { stalled: 0 }, { stalled: 1 }] }])
    assert.include((await run("workflows")).stdout, "runs of Transfer that a failure has suspended: 1;")
  })

  it("shows an interrupted run, and no escape sequence of a payload", async () => {
    await runtime.runPromise(Order.interrupt(ids["piano"]!))
    await expect.poll(() => runJson("workflows", "--state", "interrupted"), { timeout: 60_000 }).toHaveLength(1)
    for (const args of [["Order"], ["Order", ids[hostile]!], ["Order", "--json"]]) {
      const { stdout } = await run("workflows", ...args)
      assert.include(stdout, "u009b2J")
      assert.notMatch(stdout, /[^\P{Cc}\n]/u)
    }
  })
})

describe("distkv queues", () => {
  it("shows failed elements with their causes, and retries or drops one or all", async () => {
    for (const id of ["a/1", "b", "c", "d"]) await runtime.runPromise(failMail(id, `to ${id}`, `${hostile} ${id}`))
    expect(await runJson("queues")).toEqual([{
      name: "shop/mail",
      waiting: 0,
      running: 0,
      failed: 4,
      delayed: 0,
      retrying: 0,
      mostFailures: 0,
      hung: 0,
      paused: false,
      oldestDueMs: null,
      oldestRunningMs: null
    }])
    expect((await runJson("queues", "shop/mail")).at(-1)).toMatchObject(
      { id: "a/1", attempts: 1, payload: `"to a/1"`, cause: expect.stringContaining(`${hostile} a/1`) }
    )
    assert.notMatch((await run("queues", "shop/mail")).stdout, /[^\P{Cc}\n]/u)
    expect(await runJson("queues", "shop/mail", "--retry", "a/1")).toEqual([{ retried: 1 }])
    assert.include(await run("queues", "shop/mail", "--drop", "a/1"), { status: 1, stdout: "" })
    assert.include(await run("queues", "shop/mail", "--drop", "b"), { status: 0, stdout: "dropped 1 element\n" })
    assert.include(await run("queues", "--drop-all"), { status: 2 })

    const metrics = await (await fetch(`${url}/metrics/workflows?cluster=app/cluster/&queues=app/queue/`)).text()
    assert.isAbove(Number(/^distkv_workflow_oldest_due_seconds (.*)/m.exec(metrics)?.[1]), 0)
    assert.includeMembers(metrics.split("\n"), [
      `distkv_queue_waiting_elements{queue="shop/mail"} 1`,
      `distkv_queue_failed_elements{queue="shop/mail"} 2`
    ])

    expect(await runJson("queues", "shop/mail", "--retry-all")).toEqual([{ retried: 2 }])
    const taken = await runtime.runPromise(Effect.gen(function*() {
      const queue = yield* mail
      yield* queue.offer("again", { id: "b" })
      return yield* Effect.replicateEffect(queue.take(Effect.succeed), 4)
    }))
    assert.sameMembers(taken, ["to a/1", "to c", "to d", "again"])
  })

  it("refuses to retry or drop in a queue that does not exist, and flags that do not fit together", async () => {
    const stderr = expect.stringContaining(`"mials" is empty or does not exist`)
    for (const flag of ["--retry-all", "--drop-all"]) {
      expect(await run("queues", "mials", flag)).toMatchObject({ status: 1, stdout: "", stderr })
    }
    expect(await run("queues", "mials")).toMatchObject({ status: 0, stdout: "", stderr })
    expect(await runJson("queues", "shop/mail", "--retry-all")).toEqual([{ retried: 0 }])
    for (
      const args of [
        "--state waiting",
        "a --schedules",
        "a --state waiting --drop-all",
        "--pause",
        "a --pause --resume",
        "a --running",
        "a --wait"
      ]
    ) {
      assert.include(await run("queues", ...args.split(" ")), { status: 2 })
    }
  })

  it("shows a damaged element, which can be dropped but not retried", async () => {
    const stamp = "failed/0000000000001000"
    const entries = [[`app/queue/old/settled/${stamp}/x`, "{"], ["app/queue/old/element/x", stamp]] as const
    await runtime.runPromise(DistKv.use((kv) => kv.setMany([...entries, ["app/queue/foreign/key", ""]])))
    assert.deepStrictEqual((await runJson("queues")).map(({ name }) => name), ["old", "shop/mail"])
    expect(await runJson("queues", "old")).toMatchObject([{ id: "x", payload: `"{"`, attempts: null, cause: null }])
    assert.include((await run("queues", "old", "--retry-all")).stderr, "damaged")
    expect(await runJson("queues", "old", "--drop-all")).toEqual([{ dropped: 1 }])
    assert.deepStrictEqual((await runJson("queues")).map(({ name }) => name), ["shop/mail"])
  })
})

describe("distkv queues, for job queues and schedules", () => {
  const names = Array.from({ length: 140 }, (_, i) => String(i))
  beforeAll(async () => {
    queuePrefix = "queue/"
    await runtime.runPromise(Scope.provide(openOffice(hostile, names), runtime.scope))
  }, 60_000)

  it("lists waiting, delayed and running jobs", async () => {
    const list = (state: string) => runJson("queues", "mails", "--state", state)
    assert.sameMembers((await list("waiting")).map(({ id }) => id), names.map((name) => `welcome-${name}`))
    const time = expect.stringMatching(/^20.*Z$/)
    expect(await list("delayed")).toMatchObject([
      { id: "welcome-ann", dueAt: time, attempts: 1, cause: expect.stringContaining(hostile) }
    ])
    expect(await list("running")).toMatchObject([
      { id: "welcome-bob", startedAt: time, host: "shop-2", pid: 41, payload: `{"to":"bob@example.com"}` }
    ])
    assert.notMatch((await run("queues", "mails", "--state", "delayed")).stdout, /[^\P{Cc}\n]/u)
    assert.strictEqual((await fetch(`${url}/dashboard/queues/jobs?name=mails&state=late`)).status, 400)
  })

  it("says that no queue holds a job, instead of printing nothing", async () => {
    const args = ["queues", "--endpoint", url, "--prefix", "unused/queue/"]
    const stderr = expect.stringContaining("no queue holds a job")
    expect(await Effect.runPromise(runInProcess(args))).toMatchObject({ status: 0, stdout: "", stderr })
    assert.strictEqual((await run("queues")).stderr, "")
  })

  it("shows schedules after the queues, and passes over foreign keys", async () => {
    await runtime.runPromise(DistKv.use((kv) => kv.setMany(names.slice(0, 101).map((name) => [`cron/j${name}`, "?"]))))
    const monthly = expect.stringMatching(/-01T06:00:00.000Z$/)
    expect(await runJson("queues", "--schedules")).toMatchObject([
      {
        name: "invoices",
        lastAt: monthly,
        nextAt: monthly,
        outcome: "failed",
        cause: expect.stringContaining(hostile)
      },
      { name: "report", timeZone: "Europe/Berlin", declared: true, outcome: "succeeded", cause: null },
      { name: "sitemap", declared: false, nextAt: null, lastAt: null, outcome: null }
    ])
    const { stdout } = await run("queues")
    assert.match(
      stdout,
      /^QUEUE .*\nmails +140 +1 +0 +\S+s +1 +\S+s +1 retrying\n\nSCHEDULE .*failed: Error.*no process declares it/s
    )
    assert.notMatch(stdout, /[^\P{Cc}\n]/u)
    assert.isTrue((await runJson("queues")).every((line) => "waiting" in line))
  })

  // fails-with: hung-handler-hides-with-its-queue
  it("shows delays, retries, hung handlers and pauses, also for a queue that has nothing else", async () => {
    await runtime.runPromise(DistKv.use((kv) => kv.setMany([["queue/a/paused", ""], ["queue/b/hung/x/7", "{}"]])))
    assert.match((await run("queues")).stdout, /\na +0 .* paused\nb +0 .* 1 hung\n/)
    const metrics = await (await fetch(`${url}/metrics/workflows`)).text()
    assert.isAbove(Number(/^distkv_queue_oldest_running_seconds.*"mails"} (.*)/m.exec(metrics)?.[1]), 0)
    assert.includeMembers(metrics.split("\n"), [
      `distkv_queue_paused{queue="a"} 1`,
      `distkv_queue_paused{queue="b"} 0`,
      `distkv_queue_hung_handlers{queue="b"} 1`,
      `distkv_queue_waiting_elements{queue="mails"} 141`,
      `distkv_queue_waiting_jobs{queue="mails"} 140`,
      `distkv_queue_delayed_jobs{queue="mails"} 1`,
      `distkv_queue_running_jobs{queue="mails"} 1`,
      `distkv_queue_retrying_jobs{queue="mails"} 1`
    ])
  })

  it("finds, pauses, triggers and cancels, and says why it cannot", async () => {
    const ask = (args: string) => run("queues", ...args.split(" "))
    assert.notMatch((await ask("--job welcome-ann")).stdout, /[^\P{Cc}\n]/u)
    const steps = [
      ["--job welcome-ann", 0, /queue +mails\n.*state +delayed/s],
      ["--job nobody", 1, /keepCompleted/],
      ["mails --cancel welcome-bob", 1, /add --running/],
      ["mails --run-now welcome-1", 1, /no delayed job/],
      ["mails --run-all", 0, /advanced 1 job/],
      ["mails --cancel-all waiting", 0, /cancelled 141 jobs/],
      ["mails --trigger", 1, /not the queue of a schedule/],
      ["b --hung", 0, /\nx /],
      ["b --cancel x --running", 0, /cancelled 1 job/],
      ["cron/sitemap --pause", 0, /^paused cron.sitemap\n$/],
      ["cron/sitemap --trigger", 1, /is paused/],
      ["cron/sitemap --resume", 0, /^resumed/],
      ["cron/sitemap --trigger", 0, /^triggered/]
    ] as const
    for (const [args, expected, text] of steps) {
      const { status, stderr, stdout } = await ask(args)
      assert.match(stdout + stderr, text)
      assert.strictEqual(Math.sign(status), expected, args)
    }
    const { value } = await runtime.runPromise(DistKv.use((kv) => kv.get("cron/sitemap")))
    assert.isAbove(JSON.parse(Buffer.from(value).toString()).last, 0, "the instants of the pause are closed")
  })

  // fails-with: cron-is-never-late
  it("shows a late, paused or hung schedule as such, also in the metrics", async () => {
    const keys = ["cron/stock", "queue/cron%2Fstock/"]
    onTestFinished(() =>
      runtime.runPromise(
        DistKv.use((kv) => Effect.forEach(keys, (prefix) => kv.deleteRange({ prefix }), { discard: true }))
      )
    )
    await runtime.runPromise(storeLateSchedule)
    const lastAt = "2020-01-01T00:00:00.000Z"
    const steps = [["late", null, "late_seconds"], ["paused", "paused", "paused"], ["hung", "hung/x/1", "hung"]]
    for (const [state, key, metric] of steps) {
      if (key !== null) await runtime.runPromise(DistKv.use((kv) => kv.set(`queue/cron%2Fstock/${key}`, "{}")))
      assert.include((await runJson("queues", "--schedules")).at(-1), {
        state,
        outcome: "succeeded",
        lastAt,
        lastSuccessAt: lastAt
      })
      assert.match((await run("queues", "--schedules")).stdout, new RegExp(`Z +${state}.*began at 2021\\S*$`, "m"))
      const metrics = await (await fetch(`${url}/metrics/workflows`)).text()
      assert.match(metrics, new RegExp(`^distkv_schedule_${metric}{schedule="stock"} [1-9]`, "m"))
      assert.includeMembers(metrics.split("\n"), [
        `distkv_schedule_${metric}{schedule="report"} 0`,
        `distkv_schedule_last_success_timestamp_seconds{schedule="stock"} 1577836800`
      ])
    }
  })
})

/** `npm run pictures`: takes the pictures in `docs/images`, of three real nodes. `--jobs` takes only those of jobs. */
import { RemoteDistKv } from "@distkv/client"
import { DistKv, LockHolder } from "@distkv/core"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Effect, Layer } from "effect"
import { setTimeout as sleep } from "node:timers/promises"
import { fileURLToPath } from "node:url"
import type { Browser, Page } from "playwright-core"
import { startCluster } from "../process/TestCluster.ts"
import { temporaryDirectory } from "../process/TestNode.ts"
import { layerShop, placeOrder } from "../workflows/Shop.ts"
import { launchChromium } from "./Chromium.ts"
import { type Service, startService } from "./OnCall.ts"

const put = async (url: string, target: string, body: string): Promise<void> => {
  const response = await fetch(`${url}/v1/kv/${target}`, { method: "PUT", body })
  const answer = await response.text()
  if (!response.ok) throw new Error(answer)
}

const fill = async (url: string): Promise<void> => {
  for (
    const key of [
      "flags/new-cart",
      "regions/eu-west",
      "tenants/acme",
      "gateway",
      "mailer",
      "search",
      "maintenance?ttl=2h"
    ]
  ) {
    await put(url, `config/${key}`, "{}")
  }
  for (const [timeoutMs, rollout] of [[5000, 0.05], [5000, 0.25], [2500, 0.25], [2500, 0.5]]) {
    await put(
      url,
      "config/checkout",
      JSON.stringify({ rollout, timeoutMs, methods: ["card", "invoice"], guests: true })
    )
  }
}

/** One client, whose pace rises and falls. */
const load = async (url: string, seconds: number): Promise<void> => {
  for (const end = performance.now() + 1000 * seconds; performance.now() < end;) {
    await put(url, `carts/${Math.floor(Math.random() * 5000)}`, "{}")
    for (let i = 0; i < 3; i++) await (await fetch(`${url}/v1/kv/config/checkout`)).text()
    await sleep(25 + 15 * Math.sin(performance.now() / 2500))
  }
}

const shoot = (page: Page, name: string): Promise<unknown> =>
  page.screenshot({ path: fileURLToPath(new URL(`../../../../docs/images/dashboard-${name}.png`, import.meta.url)) })

const takePictures = async (browser: Browser, url: string, leaderPid: number): Promise<void> => {
  await fill(url)
  const desktop = await browser.newPage({ viewport: { width: 1200, height: 880 } })
  const phone = await browser.newPage({ viewport: { width: 390, height: 795 }, isMobile: true, hasTouch: true })
  await desktop.goto(url)
  await phone.goto(url)
  const story = async () => {
    await sleep(25_000)
    await shoot(phone, "phone")
    await phone.close()
    process.kill(leaderPid, "SIGKILL")
    await sleep(10_000)
    await shoot(desktop, "cluster")
  }
  await Promise.all([story(), ...Array.from({ length: 6 }, () => load(url, 40))])
  await desktop.emulateMedia({ colorScheme: "dark" })
  await desktop.setViewportSize({ width: 1200, height: 760 })
  await desktop.goto(`${url}/#/keys?prefix=config/&key=config/checkout`)
  await desktop.getByText("Look further back").waitFor()
  await shoot(desktop, "keys")
}

const shootView = (browser: Browser, link: string, name: string, height: number, text: string) =>
  Effect.promise(async () => {
    const page = await browser.newPage({ viewport: { width: 1200, height } })
    await page.goto(link)
    await page.getByText(text).first().waitFor()
    await sleep(1000)
    await shoot(page, name)
    await page.close()
  })

const showLocks = Effect.fnUntraced(function*(browser: Browser, url: string) {
  const kv = yield* DistKv
  const lock = (name: string, host: string) => Effect.provideService(kv.lock(name), LockHolder, { host })
  yield* lock("migrations", "shop-1")
  yield* lock("invoices/export", "billing-2")
  yield* Effect.forkScoped(lock("migrations", "shop-3"))
  yield* kv.election("scheduler").campaign("shop-2")
  yield* shootView(browser, `${url}/#/locks`, "locks", 820, "shop-3")
}, Effect.scoped)

const showWorkflows = Effect.fnUntraced(function*(browser: Browser, url: string) {
  const items = ["book", "piano", "unicorn", "lamp", "sofa", "statue"]
  const ids = yield* Effect.forEach(items, (item, i) => placeOrder(1041 + i, item))
  yield* shootView(browser, `${url}/#/workflows?key=${ids[4]}`, "workflows", 880, "Waits for")
}, Effect.provide(layerShop()))

/** An hour of made-up activity, so that the charts are filled. */
const listActivity = (): ReadonlyArray<readonly [string, string]> =>
  Object.entries({ mails: 420, invoices: 90, webhooks: 210, videos: 12 }).flatMap(([name, rate]) =>
    Array.from({ length: 60 }, (_, ago) => {
      const minute = String((Math.floor(Date.now() / 60_000) - ago) * 60_000).padStart(16, "0")
      const jobs = Math.round(rate * (1 + 0.35 * Math.sin(ago / 7) + 0.3 * Math.random()))
      const failed = Math.round(jobs * (ago > 30 && ago < 36 ? 0.3 : 0.02) * Math.random())
      return [
        `queue-activity/${minute}/1-0/${name}`,
        `${jobs - failed} ${failed} ${Math.round(300 * jobs ** 2 / rate)}`
      ] as const
    })
  )

/** Reads Redis' sessions, of which a tenth are missing, until the charts of commands and hits are filled. */
const readSessions = async (step: Service["step"]): Promise<void> => {
  for (const end = performance.now() + 22_000; performance.now() < end;) {
    const requests = Array.from({ length: 20 }, () => ["GET", `sess:secret-${Math.floor(Math.random() * 220)}`])
    await step("callRedis", { name: "web", requests })
    await sleep(50 + 20 * Math.sin(performance.now() / 2500))
  }
}

const showJobs = async (browser: Browser, { step, url }: Service): Promise<void> => {
  await step("set", listActivity())
  await step("break")
  const page = await browser.newPage()
  page.setDefaultTimeout(120_000)
  await page.goto(`${url}/login`)
  await page.getByText("500 jobs have").waitFor()
  const views = [
    ["jobs", "queues", "5 job problems", 1200, 1115, "light"],
    ["jobs-phone", "queues", "Needs attention", 390, 1000, "dark"],
    ["queue", "queues?name=mails&state=failed", "refused the connection", 1200, 780, "dark"],
    ["queue-phone", "queues?name=mails&state=failed", "refused the connection", 390, 1000, "light"],
    ["job-phone", "queues?name=invoices&key=invoice-1041", "Result", 390, 1000, "light"],
    ["redis", "redis", "removeOnComplete", 1200, 1110, "light"]
  ] as const
  for (const [name, link, text, width, height, colorScheme] of views) {
    if (name === "redis") await step("keepJobs")
    await page.setViewportSize({ width, height })
    await page.emulateMedia({ colorScheme })
    await page.goto(`${url}/admin/jobs#/${link}`)
    await page.getByText(text).first().waitFor()
    await (name === "redis" ? readSessions(step) : sleep(2000))
    await shoot(page, name)
  }
  await page.close()
}

NodeRuntime.runMain(Effect.scoped(Effect.gen(function*() {
  const browser = yield* Effect.acquireRelease(
    Effect.promise(() => launchChromium()),
    (one) => Effect.promise(() => one.close())
  )
  yield* Effect.acquireUseRelease(
    Effect.promise(() => startService(3, { redis: { port: 0, maxMemory: "4MiB" } })),
    (service) => Effect.promise(() => showJobs(browser, service)),
    (service) => Effect.promise(service.stop)
  )
  if (process.argv.includes("--jobs")) return
  const cluster = yield* startCluster(yield* temporaryDirectory, ["n1", "n2", "n3"])
  const leader = cluster.nodes.get(yield* cluster.leader)!
  const follower = [...cluster.nodes.values()].findLast((node) => node !== leader)!
  yield* Effect.promise(() => takePictures(browser, follower.ready.http, leader.pid))
  const url = follower.ready.http
  const client = yield* Layer.build(RemoteDistKv.layer({ endpoints: [url] }))
  yield* Effect.provide(
    Effect.all([showLocks(browser, url), showWorkflows(browser, url)]),
    client
  )
})))

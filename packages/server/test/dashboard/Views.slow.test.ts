import { LockHolder } from "@distkv/core"
import { Effect } from "effect"
import { assert, describe, it } from "vitest"
import { chromiumFile } from "./Chromium.ts"
import { button, expectText, expectTexts, keyLink, memoryNode, region, sharedBrowser } from "./Visits.ts"

it("the dashboard is one small page, whose policy allows only its own script and style", async () => {
  const response = await fetch((await memoryNode()).url)
  assert.strictEqual(response.headers.get("content-type"), "text/html; charset=utf-8")
  assert.match(
    response.headers.get("content-security-policy") ?? "",
    /^default-src 'none'; script-src 'sha256-\S+'; style-src 'sha256-\S+'; connect-src 'self';.*frame-ancestors 'none'/
  )
  assert.isBelow((await response.text()).length, 130_000)
})

describe.runIf(chromiumFile !== undefined)("the dashboard", () => {
  const visit = sharedBrowser()

  it.each([
    ["queues", "No queues."],
    ["queues?name=mails", "No waiting jobs."],
    ["keys", "No keys here."],
    ["keys?key=k", "This key does not exist."],
    ["locks", "No locks found."],
    ["locks", "No leases found."],
    ["workflows", "No workflows are stored"],
    ["workflows?name=w", "No runs found."]
  ])("takes back, while %s cannot be read, its claim %j", async (view, claim) => {
    const page = await visit(`${(await memoryNode()).url}/#/${view}`)
    await expectText(page.locator("main"), claim)
    await page.route(/\/(v1\/kv|dashboard\/(queues|leases|workflows))/, (route) =>
      route.fulfill({
        status: 504,
        contentType: "application/problem+json",
        json: { code: "DeadlineExceeded", detail: "no leader confirmed the read" }
      }))
    await expectText(page.getByRole("alert"), "No leader confirmed the read")
    await expectTexts(page.getByText(claim).or(page.getByText("0 unfinished jobs")), [])
    await page.unrouteAll()
    await expectText(page.locator("main"), claim)
  })

  it("shows markup as text in every view, and fits a phone in dark mode", async () => {
    const { kv, run, url } = await memoryNode()
    const markup = `'"><img src=x onerror=alert(1)>`
    const long = markup + "w".repeat(200)
    const page = await visit(`${url}/#/watch`, { viewport: { width: 340, height: 700 }, colorScheme: "dark" })
    await expectText(region(page, "Changes"), "live")
    await run(
      Effect.all([
        kv.set(long, long),
        Effect.provideService(kv.lock(long), LockHolder, { host: long }),
        kv.election("e").campaign(long)
      ])
    )
    for (
      const [link, ...names] of [
        [`${url}/#/watch`, "Changes"],
        [`${url}/#/keys`, "Key list"],
        [keyLink(url, long), "Selected key", "History"],
        [`${url}/#/locks`, "Locks", "Elections", "Leases"],
        [`${url}/#/cluster`, "Members"]
      ] as const
    ) {
      await page.goto(link)
      for (const name of names) await expectText(region(page, name), name === "Members" ? "leader" : markup)
      assert.strictEqual(await page.locator("img").count(), 0, link)
      assert.strictEqual(await page.evaluate("document.documentElement.scrollWidth"), 340, link)
    }
    assert.match(await page.evaluate("getComputedStyle(document.body).backgroundColor"), /^rgb\(\d\d, \d\d, \d\d\)$/)
  })

  it("keeps the badges of members within their columns at every width", async () => {
    const { url } = await memoryNode()
    const page = await visit(`${url}/livez`)
    await page.route("**/v1/cluster", async (route) => {
      const json = await (await route.fetch()).json()
      json.members.push({ ...json.members[0], id: "away", role: "candidate", healthy: false, lastContactMs: null })
      await route.fulfill({ json })
    })
    await page.goto(url)
    await expectText(region(page, "Members"), "unreachable")
    const overflowing = `[...document.querySelectorAll("td .badge")]
      .filter((badge) => badge.scrollWidth > badge.parentNode.clientWidth - 4).map((badge) => badge.innerText)`
    for (const width of [720, 800, 1079, 1080, 1100, 1400]) {
      await page.setViewportSize({ width, height: 800 })
      assert.deepStrictEqual(await page.evaluate(overflowing), [], `at ${width} px`)
    }
    await page.unrouteAll({ behavior: "wait" })
  })

  it("shows who holds a lock and who waits, as the store decides it", async () => {
    const { kv, run, url } = await memoryNode()
    const lock = kv.lock("jobs/mail", { permits: 2, ttl: "1 hour" }).pipe(
      Effect.provideService(LockHolder, { host: "web-1", pid: 7 })
    )
    const [first, second] = await run(Effect.all([lock, lock]))
    const third = run(lock)
    await run(kv.set("lock/jobs/mail/abc", "does not compete"))
    const page = await visit(`${url}/#/locks`)
    const cell = (name: string) => region(page, "Locks").locator(`[data-label="${name}"]`)
    await expectText(cell("Waiting"), /^web-1, process 7 requested \w+ \d+, [\d:]{8}; lease \d+$/)
    await expectTexts(cell("Fencing token"), [`${first.token} ${second.token}`])
    await expectText(region(page, "Leases"), /3 leases.* of 60 min lock\/jobs\/mail\//)
    await run(first.release)
    await expectTexts(cell("Fencing token"), [`${second.token} ${(await third).token}`])
    assert.strictEqual(await cell("Waiting").innerText(), "–")
  })

  it("resumes a watch without a gap, or says that there is one", async () => {
    const { kv, run, url } = await memoryNode()
    const page = await visit(`${url}/#/watch?prefix=a`)
    const changes = region(page, "Changes")
    await expectText(changes, "live")
    await button(page, "Pause").click()
    await run(Effect.all([kv.set("a", "1"), kv.set("b", "2"), kv.delete("a")]))
    await button(page, "Resume").click()
    await expectText(page.locator("tbody"), /^a deleted \d+ a set \d+ 1$/)
    await button(page, "Pause").click()
    const { revision } = await run(kv.set("a", "missed"))
    await run(kv.compact(revision))
    await run(Effect.replicateEffect(kv.set("a", "x"), 300, { concurrency: "unbounded" }))
    await button(page, "Resume").click()
    await expectText(changes, new RegExp(`last 200 of 302 changes.*up to revision ${revision} may be missing`))
    assert.strictEqual(await page.locator("tbody tr").count(), 200)
  })

  it("watches in more tabs than the browser has connections", async () => {
    const { kv, run, url } = await memoryNode()
    const first = await visit(`${url}/#/watch`)
    for (let i = 0; i < 6; i++) await (await first.context().newPage()).goto(first.url())
    const tabs = first.context().pages()
    for (const tab of tabs) await expectText(region(tab, "Changes"), "live")
    await run(kv.set("k", "for all"))
    for (const tab of tabs) await expectText(tab.locator("tbody"), /^k set \d+ for all$/)
    assert.isTrue((await first.reload())?.ok(), "a connection is free")
  })
})

/** Opens the dashboard in a browser. Every visit fails on a script error, a policy violation or an outside request. */
import { DistKv, DistKvLayer, type Rights } from "@distkv/core"
import { Effect, Layer, ManagedRuntime, Scope } from "effect"
import type { Browser, BrowserContextOptions, Locator, Page } from "playwright-core"
import { afterAll, assert, beforeAll, expect, onTestFinished } from "vitest"
import { HttpServer, type HttpServerOptions } from "../../src/HttpServer.ts"
import { launchChromium } from "./Chromium.ts"

/** The time limit for what must happen. It says nothing about speed. */
const timeout = 60_000

export type Visit = (url: string, options?: BrowserContextOptions) => Promise<Page>

/** One browser for the tests of a suite. */
export const sharedBrowser = (): Visit => {
  let browser: Browser | undefined
  beforeAll(async () => {
    browser = await launchChromium()
  })
  afterAll(() => browser?.close())
  return async (url, options) => {
    const context = await browser!.newContext(options)
    const faults: Array<string> = []
    context.setDefaultTimeout(timeout)
    context.on("weberror", (error) => faults.push(String(error.error().stack)))
    context.on("console", (line) => {
      // The browser logs every answer with an error status, such as that for a missing key.
      if (line.type() === "error" && !line.text().startsWith("Failed to load resource")) faults.push(line.text())
    })
    context.on("request", (request) => {
      const target = request.url()
      if (new URL(target).origin !== new URL(url).origin || target.includes("dkv_")) faults.push(`requested ${target}`)
    })
    onTestFinished(async () => {
      await context.close()
      assert.deepStrictEqual(faults, [])
    })
    const page = await context.newPage()
    await page.goto(url)
    return page
  }
}

export interface MemoryNode {
  readonly url: string
  readonly kv: typeof DistKv.Service
  /** The scope ends with the test. */
  readonly run: <A, E>(effect: Effect.Effect<A, E, Scope.Scope>) => Promise<A>
  readonly textOf: (key: string) => Promise<string>
}

/** Serves a node in memory, from the sources, until the test ends. */
export const memoryNode = async (options: HttpServerOptions = {}): Promise<MemoryNode> => {
  const runtime = ManagedRuntime.make(
    HttpServer.layerBound({ port: 0, ...options }).pipe(Layer.provideMerge(DistKvLayer.memory))
  )
  onTestFinished(() => runtime.dispose())
  const [kv, { url }] = await runtime.runPromise(Effect.all([DistKv, HttpServer]))
  const run: MemoryNode["run"] = (effect) => runtime.runPromise(Scope.provide(effect, runtime.scope))
  return { url, kv, run, textOf: async (key) => Buffer.from((await run(kv.get(key))).value).toString() }
}

export const keyLink = (url: string, key: string): string => `${url}/#/keys?key=${encodeURIComponent(key)}`

export const region = (page: Page, name: string): Locator => page.getByRole("region", { name, exact: true })
export const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole("button", { name, exact: true })

const polled = <A>(read: () => Promise<A>) => expect.poll(read, { timeout, interval: 30 })

const textsOf = async (locator: Locator) =>
  (await locator.allInnerTexts()).map((text) => text.replace(/\s+/g, " ").trim())

/** Waits until the elements contain a text. */
export const expectText = async (locator: Locator, text: string | RegExp): Promise<void> =>
  await polled(async () => (await textsOf(locator)).join("\n")).toMatch(text)

/** Waits until there is exactly one element for each text. */
export const expectTexts = async (locator: Locator, texts: ReadonlyArray<string>): Promise<void> =>
  await polled(() => textsOf(locator)).toEqual(texts)

/** Saves the draft, and waits until the editor has closed. */
export const saveDraft = async (page: Page): Promise<void> => {
  await button(page, "Save").click()
  await expectTexts(page.locator("textarea, form [role=alert]"), [])
}

/** Returns the secret. The first token of a cluster needs no `admin` token. */
export const createToken = async (url: string, rights: Partial<Rights>, admin?: string): Promise<string> => {
  const headers = {
    "content-type": "application/json",
    ...(admin !== undefined && { authorization: `Bearer ${admin}` })
  }
  const response = await fetch(`${url}/v1/tokens`, { method: "POST", headers, body: JSON.stringify(rights) })
  const answer = await response.text()
  assert.isTrue(response.ok, answer)
  return JSON.parse(answer).token
}

export const signIn = async (page: Page, token: string): Promise<void> => {
  await page.getByLabel("Token").fill(token)
  await page.keyboard.press("Enter")
}

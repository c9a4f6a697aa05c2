import { Redis } from "ioredis"
import { assert, describe, expect, it, onTestFinished } from "vitest"
import { connect, type DistKv } from "../../src/index.ts"
import { startUser } from "../sharing/User.ts"
import { makeDirectory, openForTest } from "../Stores.ts"
import { ask } from "./Calls.ts"

const patiently = { timeout: 60_000 }
const route = "GET dashboard/redis"

const useRedis = async ({ redisUrl }: DistKv): Promise<void> => {
  const client = new Redis(redisUrl!)
  onTestFinished(() => client.disconnect())
  await client.config("SET", "slowlog-log-slower-than", "0")
  await client.mset(Array.from({ length: 10 }, (_, n) => [`sess:secret${n}`, "v"]).flat())
}

const expectNames = async (read: () => Promise<unknown>, areShown: boolean): Promise<void> => {
  let text = ""
  await expect.poll(async () => text = JSON.stringify(await read()), patiently).toMatch(/"sess:","keys":10.*"MSET"/)
  if (areShown) assert.match(text, /"key":"sess:secret.*"arguments":"sess:secret0 v/)
  else assert.notInclude(text, "secret")
}

describe.each(["disk", "thread", "attached", "frames", "HTTP"])("%s", (kind) => {
  it("the default access hides single keys and arguments, and the node's latencies are there", async () => {
    const options = { dataDir: makeDirectory(), redis: { port: 0 }, http: { port: 0 } }
    if (kind === "attached") await startUser().open(options)
    const node = await openForTest({
      ...options,
      shared: kind === "attached",
      thread: kind === "thread",
      logLevel: "none"
    })
    const isRemote = kind === "frames" || kind === "HTTP"
    const kv = isRemote
      ? await connect({ endpoints: [node.url!], webSocket: kind === "frames", logLevel: "none" })
      : node
    onTestFinished(() => kv.close())
    await useRedis(node)
    await expectNames(() => ask(kv.dashboard({ authorize: () => true }), route), false)
    await expectNames(() => ask(kv.dashboard({ authorize: () => true, access: "read" }), route), true)
    assert.isAbove(
      Math.max(...(await ask(kv.dashboard({ authorize: () => true }), "GET dashboard/counters")).calls.write),
      0
    )
  })
})

it("a token for some prefixes sees no names, at the node or through a mounted dashboard", async () => {
  const node = await openForTest({ dataDir: makeDirectory(), redis: { port: 0 }, http: { port: 0 }, logLevel: "none" })
  await useRedis(node)
  const request = async (path: string, token?: string, body?: object) => {
    const headers = {
      "content-type": "application/json",
      ...token !== undefined && { authorization: `Bearer ${token}` }
    }
    const response = await fetch(node.url! + path, {
      headers,
      ...body && { method: "POST", body: JSON.stringify(body) }
    })
    return JSON.parse(await response.text())
  }
  const { token: root } = await request("/v1/tokens", undefined, { name: "root", role: "admin" })
  const { token } = await request("/v1/tokens", root, { name: "mailer", role: "read", prefixes: ["queue/"] })
  await expectNames(() => request("/dashboard/redis", root), true)
  await expectNames(() => request("/dashboard/redis", token), false)
  await using kv = await connect({ endpoints: [node.url!], token, webSocket: true, logLevel: "none" })
  await expectNames(() => ask(kv.dashboard({ authorize: () => true, access: "admin" }), route), false)
})

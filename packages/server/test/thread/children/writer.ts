/** Another process, which works over HTTP while the test's own thread is blocked. Arguments: its task and a URL. */
import { setTimeout as pause } from "node:timers/promises"

const [task, url] = process.argv.slice(2)

const call = async (method: string, path: string, body?: string): Promise<Record<string, unknown>> => {
  const headers = method === "POST" ? { "content-type": "application/json" } : {}
  const response = await fetch(`${url}${path}`, { method, headers, body: body ?? null })
  if (!response.ok) throw new Error(`${method} ${path}: ${await response.text()}`)
  return await response.json() as Record<string, unknown>
}

const isLocked = async (): Promise<boolean> =>
  ((await call("GET", "/v1/kv?prefix=lock/"))["entries"] as Array<unknown>).length > 0

/** Writes for at least 3 s, and until no lock is held. */
const outlast = async (): Promise<void> => {
  for (const end = performance.now() + 3000; performance.now() < end || await isLocked(); await pause(50)) {
    await call("PUT", "/v1/kv/other", "x")
  }
}

/** Makes 128 changes of 64 KiB, and drops them from the history. */
const flood = async (): Promise<void> => {
  let revision
  for (let count = 0; count < 128; count++) {
    revision = (await call("PUT", "/v1/kv/flood", "x".repeat(65_536)))["revision"]
  }
  await call("POST", "/v1/cluster/compact", JSON.stringify({ revision }))
}

await (task === "flood" ? flood() : outlast())

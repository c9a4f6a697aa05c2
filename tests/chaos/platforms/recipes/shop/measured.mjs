/** A store that does nothing by itself, and times the writes that it is asked for. It runs on older releases too. */
import { open } from "distkv/promises"
import { createServer } from "node:http"
import { flushCompileCache } from "node:module"

const { BACKUP, DISTKV_EXPECT, DISTKV_OPERATOR_TOKEN_FILE, DISTKV_PEERS, DISTKV_SECRET, RECIPE } = process.env

const kv = await open({
  dataDir: "data",
  peers: [DISTKV_PEERS],
  expect: Number(DISTKV_EXPECT),
  secret: DISTKV_SECRET,
  backup: BACKUP,
  ...RECIPE === "bucket" ? { ephemeral: true, takeoverAfter: "30s" } : { thread: true },
  // The audit reads through this port.
  http: { host: "0.0.0.0", port: 11_000 },
  insecureHttp: true,
  operatorTokenFile: DISTKV_OPERATOR_TOKEN_FILE
})
flushCompileCache()

const value = "x".repeat(100)

/** Returns the milliseconds that all writes took together. */
const load = async (callers, count) => {
  const began = performance.now()
  let left = count
  await Promise.all(Array.from({ length: callers }, async () => {
    while (left > 0) await kv.set(`load/${left--}`, value, { timeout: "60s" })
  }))
  return performance.now() - began
}

const answer = (url) => {
  const [, first, ...rest] = url.split("?")[0].split("/")
  if (first === "load") return load(...rest.map(Number))
  return first === "status" ? kv.status() : kv.set(rest[1], rest[1])
}

createServer((request, response) =>
  void answer(request.url).then(
    (result) => response.end(JSON.stringify(result)),
    ({ message }) => response.writeHead(500).end(message)
  )
).listen(3000)

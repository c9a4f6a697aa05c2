/**
 * Uses a node and its client, leaves everything open, and closes both: the process must then end by itself. It prints
 * `ok`. Arguments: the data directory, and `thread` for a node in its own thread.
 */
import * as assert from "node:assert/strict"
import { once } from "node:events"
import * as net from "node:net"
import { setTimeout as sleep } from "node:timers/promises"
import { connect, type DistKv, open } from "../../src/index.ts"

const [dataDir = "", mode] = process.argv.slice(2)

const use = async (kv: DistKv, name: string): Promise<void> => {
  const messages = kv.watch({ key: name })[Symbol.asyncIterator]()
  await messages.next()
  const live = await kv.live(name)
  await kv.lock(name, { ttl: "1h" })
  await kv.lease({ ttl: "1h" })
  const leading = Promise.withResolvers<void>()
  void kv.whileLeader(name, ({ signal }) => {
    leading.resolve()
    return sleep(3_600_000, null, { signal })
  })
  await leading.promise
  const stuck = Promise.withResolvers<void>()
  void kv.withLock(`${name}, never stopping`, () => new Promise(() => stuck.resolve()), { ttl: "1h" })
  await stuck.promise
  const { revision } = await kv.set(name, JSON.stringify(name), { ttl: "1h" })
  for await (const state of live.changes()) if (state.revision >= revision) break
  const seen = [(await messages.next()).value.type, live.get(), (await kv.get(name))?.json()]
  assert.deepEqual(seen, ["Changes", name, name])
}

/** Passes connections on to the node, and notes how each answer begins. */
const tap = async (url: string) => {
  const heads: Array<string> = []
  const server = net.createServer((client) => {
    const node = net.connect(Number(new URL(url).port), "127.0.0.1")
    node.once("data", (bytes) => heads.push(bytes.toString("latin1", 0, 12)))
    for (const [from, to] of [[client, node], [node, client]] as const) {
      from.on("error", () => to.destroy()).pipe(to)
    }
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  return { heads, server, url: `http://127.0.0.1:${(server.address() as net.AddressInfo).port}` }
}

const options = { dataDir, thread: mode === "thread", logLevel: "error" } as const
const node = await open({ ...options, http: { port: 0 } })
const { heads, server, url } = await tap(String(node.url))
const client = await connect({ endpoints: [url], logLevel: "error" })
await Promise.all([use(node, "node"), use(client, "client")])
assert.ok(heads.includes("HTTP/1.1 101"), "the client uses a WebSocket")
for (const kv of [client, node]) await kv.close({ timeout: "100ms" })
server.close()

const again = await open(options)
assert.equal((await again.get("client"))?.json(), "client")
await again.close()
process.stdout.write("ok\n")

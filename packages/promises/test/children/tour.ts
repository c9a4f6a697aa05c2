/**
 * Uses a node and its client, leaves everything open, and closes both: the process must then end by itself. It prints
 * what it has seen. Arguments: the data directory, and `thread` for a node in its own thread.
 */
import { setTimeout as sleep } from "node:timers/promises"
import { connect, type DistKv, open } from "../../src/index.ts"

const [dataDir = "", mode] = process.argv.slice(2)

const use = async (kv: DistKv, name: string): Promise<unknown> => {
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
  const { revision } = await kv.set(name, JSON.stringify(`hello, ${name}`), { ttl: "1h" })
  for await (const state of live.changes()) if (state.revision >= revision) break
  return [(await messages.next()).value.type, live.get(), (await kv.get(name))?.json()]
}

const log = ({ message }: { readonly message: string }): void => void process.stderr.write(`${message}\n`)
const thread = mode === "thread"
const node = await open({ dataDir, http: { port: 0 }, thread, log })
const client = await connect({ endpoints: [String(node.url)], log })
const memory = await open({ memory: true, log })
const seen = [await use(node, "node"), await use(client, "client"), await use(memory, "memory")]
for (const kv of [client, memory, node]) await kv.close({ timeout: "100ms" })
process.stdout.write(`${JSON.stringify(seen)}\n`)

/** Two workers of `node:cluster` open a node each, on any free ports. Prints the four addresses that they get. */
import cluster from "node:cluster"
import { once } from "node:events"
import { join } from "node:path"

if (cluster.isPrimary) {
  const workers = [cluster.fork(), cluster.fork()]
  const addresses = await Promise.all(workers.map(async (worker) => (await once(worker, "message"))[0]))
  process.stdout.write(JSON.stringify(addresses.flat()))
  for (const worker of workers) worker.process.kill("SIGKILL")
} else {
  const { open } = await import("./built.ts")
  const kv = await open({ dataDir: join(process.argv[2]!, String(process.pid)), http: { port: 0 }, logLevel: "none" })
  process.send?.([kv.url, (await kv.status()).members[0]?.address])
}

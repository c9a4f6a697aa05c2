/** Three replicas in one process, of which the leader leaves. Arguments: a folder, and three ports. */
import { connect, open } from "distkv/promises"

const [folder, ...ports] = process.argv.slice(2)
const peers = ports.map((port) => `127.0.0.1:${port}`)
const secret = crypto.randomUUID()
const nodes = await Promise.all(
  ports.map((port) =>
    open({
      dataDir: `${folder}/${port}`,
      raft: { host: "127.0.0.1", port: Number(port) },
      http: { port: 0 },
      peers,
      secret
    })
  )
)
const client = await connect({ endpoints: nodes.map(({ url }) => url) })
await client.set("before", "1")
const { leader } = await client.status()
for (const node of nodes) if ((await node.status()).nodeId === leader) await node.close()
await client.set("after", "2", { timeout: "30s" })
console.log((await client.status()).leader !== leader, (await client.get("before")).text())
for (const kv of [client, ...nodes]) await kv.close()

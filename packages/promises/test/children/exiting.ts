/** A service that ends without `close`, while a job runs. Arguments: how it ends, and the options as JSON. */
import type { NodeOptions } from "../../src/index.ts"
import { open } from "./built.ts"

const [how, json] = process.argv.slice(2)
const kv = await open({ ...JSON.parse(json!) as NodeOptions, log: () => undefined })
const mails = kv.queue("mails")
await mails.add(1)
await new Promise((began) => mails.work(() => new Promise(began), { leaseTtl: "10m" }))
await kv.set("leased", "", { lease: (await kv.leases.grant({ ttl: "10m" })).id })
for (let i = 0; i < 50; i++) await kv.set(`orders/${i}`, "paid")
if (how === "throw") throw new Error("a bad release")
if (how === "exit") process.exit(3)
process.on("SIGTERM", () => process.exit(143)).kill(process.pid, "SIGTERM")

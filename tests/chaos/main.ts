/** `npm run chaos -- [NAME] …`: runs one of the tests with real processes. */
import { access } from "./access/access.ts"
import { limits } from "./access/limits.ts"
import { client } from "./client/client.ts"
import { expiry } from "./commands/expiry.ts"
import { failover } from "./commands/failover.ts"
import { flood } from "./commands/flood.ts"
import { frames } from "./commands/frames.ts"
import { hostile } from "./commands/hostile.ts"
import { install } from "./commands/install.ts"
import { locks } from "./commands/locks.ts"
import { mixed } from "./commands/mixed.ts"
import { resets } from "./commands/resets.ts"
import { stability } from "./commands/stability.ts"
import { transfer } from "./commands/transfer.ts"
import { disks } from "./disks/disks.ts"
import { host } from "./host/host.ts"
import { platforms } from "./platforms/platforms.ts"
import { replicas } from "./replicas/replicas.ts"
import { UsageError } from "./run/Options.ts"
import { service } from "./service/service.ts"
import { shared } from "./shared/killOwners.ts"
import { shop } from "./shop/shop.ts"
import { size } from "./size/size.ts"

const commands = new Map([
  ["mixed", mixed],
  ["failover", failover],
  ["transfer", transfer],
  ["resets", resets],
  ["stability", stability],
  ["install", install],
  ["expiry", expiry],
  ["locks", locks],
  ["replicas", replicas],
  ["platforms", platforms],
  ["host", host],
  ["shared", shared],
  ["client", client],
  ["disks", disks],
  ["size", size],
  ["shop", shop],
  ["service", service],
  ["access", access],
  ["limits", limits],
  ["flood", flood],
  ["frames", frames],
  ["hostile", hostile]
])

const [first = "", ...rest] = process.argv.slice(2)
if (first === "--list") {
  console.log([...commands.keys()].join("\n"))
  process.exit()
}
const usage = `npm run chaos -- [NAME] [options], where NAME is one of: ${[...commands.keys()].join(", ")}`
const isNamed = !first.startsWith("-") && first !== ""
const command = isNamed ? commands.get(first) : mixed
if (command === undefined) {
  console.error(`unknown command: ${first}\nusage: ${usage}`)
  process.exit(2)
}
if (first === "--help") console.log(`usage: ${usage}\n`)
try {
  await command(isNamed ? rest : process.argv.slice(2))
} catch (error) {
  const isUsageError = error instanceof UsageError
  console.error(isUsageError ? `${error.message}\nusage: ${usage}` : error)
  process.exitCode = isUsageError ? 2 : 1
}
process.exit()

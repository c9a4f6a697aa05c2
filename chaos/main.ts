/** `npm run chaos -- [NAME] …`: what real processes are put through, by name. */
import { access } from "./access/access.ts"
import { limits } from "./access/limits.ts"
import { failover } from "./commands/failover.ts"
import { floods } from "./commands/flood.ts"
import { frames } from "./commands/frames.ts"
import { hostile } from "./commands/hostile.ts"
import { install } from "./commands/install.ts"
import { locks } from "./commands/locks.ts"
import { mixed } from "./commands/mixed.ts"
import { stability } from "./commands/stability.ts"
import { transfers } from "./commands/transfer.ts"
import { UsageError } from "./run/Options.ts"

const commands = new Map([
  ["mixed", mixed],
  ["failover", failover],
  ["transfer", transfers],
  ["stability", stability],
  ["install", install],
  ["locks", locks],
  ["access", access],
  ["limits", limits],
  ["flood", floods],
  ["frames", frames],
  ["hostile", hostile]
])

const [first = "", ...rest] = process.argv.slice(2)
const usage = `npm run chaos -- [NAME] [options], where NAME is one of: ${[...commands.keys()].join(", ")}`
const isNamed = !first.startsWith("-") && first !== ""
const command = isNamed ? commands.get(first) : mixed
if (command === undefined) {
  console.error(`there is no ${first}\nusage: ${usage}`)
  process.exit(2)
}
if (first === "--help") console.log(`usage: ${usage}\n`)
try {
  await command(isNamed ? rest : process.argv.slice(2))
} catch (error) {
  const isMistaken = error instanceof UsageError
  console.error(isMistaken ? `${error.message}\nusage: ${usage}` : error instanceof Error ? error.stack : error)
  process.exitCode = isMistaken ? 2 : 1
}
process.exit()

/**
 * Each scenario runs as the first process of its own network, mount and PID namespaces. So its names and addresses
 * collide with nothing, it has no route to the outside, and the kernel removes all that it made when it ends.
 */
import { type Command, spawnChild, system } from "@distkv/harness"
import { once } from "node:events"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { UsageError } from "../run/Options.ts"
import { type Figure, isPassed, printFigures } from "../run/Report.ts"
import { trySystem } from "../run/Resources.ts"

export interface Outcome {
  readonly figures: ReadonlyArray<Figure>
  readonly problems: ReadonlyArray<string>
}

export const secondsSince = (time: number): number => (performance.now() - time) / 1000

const inSandbox = (command: Command): Command => [
  "unshare",
  ...["--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child"],
  ...command
]

export const needSandbox = (command: string): void => {
  if (trySystem(...inSandbox(["ip", "link", "add", "br0", "type", "bridge"])) !== undefined) return
  throw new UsageError(`${command} needs root on Linux, with the programs unshare and ip`)
}

/** Runs a scenario, and prints its figures. The outcome has the scenario's name before each figure and problem. */
export const playInSandbox = async (
  script: string,
  name: string,
  setup: { readonly directory: string }
): Promise<Outcome> => {
  const began = performance.now()
  mkdirSync(setup.directory)
  const command = inSandbox([process.execPath, script, name, JSON.stringify(setup)])
  const child = spawnChild(command, { stdio: ["ignore", "inherit", "inherit", "ipc"] })
  let outcome: Outcome = { figures: [], problems: ["the scenario ended without a result"] }
  child.once("message", (message: Outcome) => outcome = message)
  await once(child, "close")
  console.log(`${name}: ${isPassed(outcome) ? "passed" : "FAILED"} in ${secondsSince(began).toFixed(0)} s`)
  printFigures(outcome.figures)
  for (const problem of outcome.problems) console.error(`  PROBLEM ${problem}`)
  return {
    figures: outcome.figures.map((figure): Figure => ({ ...figure, name: `${name}, ${figure.name}` })),
    problems: outcome.problems.map((problem) => `${name}: ${problem}`)
  }
}

/** Called inside the sandbox. Afterwards, names are looked up only in `/etc/hosts`, and may have several addresses. */
export const prepareSandbox = (directory: string): void => {
  if (process.pid !== 1) throw new Error("a scenario must be started by npm run chaos")
  // This makes the names of `ip netns` private, and hides the sockets of caching resolvers.
  system("mount", "-n", "-t", "tmpfs", "none", "/run")
  for (const [name, text] of [["nsswitch.conf", "hosts: files\n"], ["host.conf", "multi on\n"]] as const) {
    writeFileSync(join(directory, name), text)
    system("mount", "-n", "--bind", join(directory, name), `/etc/${name}`)
  }
}

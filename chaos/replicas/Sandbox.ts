/**
 * Each scenario runs as the first process of its own network, mount and PID namespaces. So its names and addresses
 * collide with nothing, it has no route to the outside, and the kernel removes all that it made when it ends.
 */
import type { Command } from "@distkv/harness"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { system } from "../run/Resources.ts"

export const inSandbox = (command: Command): Command => [
  "unshare",
  ...["--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child"],
  ...command
]

/** Called inside the sandbox. Afterwards, names are looked up only in `/etc/hosts`, and may have several addresses. */
export const prepareSandbox = (directory: string): void => {
  if (process.pid !== 1) throw new Error("a scenario must be started by npm run chaos -- replicas")
  // This makes the names of `ip netns` private, and hides the sockets of caching resolvers.
  system("mount", "-n", "-t", "tmpfs", "none", "/run")
  for (const [name, text] of [["nsswitch.conf", "hosts: files\n"], ["host.conf", "multi on\n"]] as const) {
    writeFileSync(join(directory, name), text)
    system("mount", "-n", "--bind", join(directory, name), `/etc/${name}`)
  }
}

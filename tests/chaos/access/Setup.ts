/** Keys, certificates and nodes, made with the commands that docs/operations/tls-and-ssh.md shows. */
import { type Command, isAlive, launchNode, logFileFor, makeIdentity, programFile, until } from "@distkv/harness"
import { Keys } from "@distkv/transport-ssh"
import { Effect } from "effect"
import type { ChildProcess } from "node:child_process"
import { readFileSync } from "node:fs"

export const distkv: Command = [process.execPath, programFile]

export const patienceMs = 120_000

/** Changes to this directory, and hides the user's own cluster, SSH agent and proxy from the run. */
export const workIn = (directory: string): void => {
  process.chdir(directory)
  for (const name of Object.keys(process.env)) {
    if (/^DISTKV_(?!CHROMIUM)|^SSH_AUTH_SOCK$|_proxy$/i.test(name)) Reflect.deleteProperty(process.env, name)
  }
}

export const makeAuthority = (): void => void makeIdentity(".", "ca")

/** Writes a new certificate and key, and returns the flags that serve them. */
export const issue = (name: string, ip: string): string => {
  makeIdentity(".", name, { authority: { cert: "ca.crt", key: "ca.key" }, names: `IP:${ip}` })
  return `--tls-cert ${name}.crt --tls-key ${name}.key`
}

export const makeKey = (name: string): Keys.NodeKey => Effect.runSync(Keys.init(name, { comment: name })).key

export interface StartedNode {
  readonly child: ChildProcess
  readonly nodeId: string
  readonly http: string
  readonly raft: string
}

/** Starts a node, and waits until it serves. `wrap` wraps its command. */
export const startNode = async (
  name: string,
  flags: string,
  wrap: (command: Command) => Command = (command) => command
): Promise<StartedNode> => {
  const node = await launchNode(
    { program: wrap(distkv), dataDir: name, flags: `--node-id ${name} ${flags}`.trim().split(" ") },
    patienceMs
  )
  const readLog = () => readFileSync(logFileFor(name), "utf8")
  await until(`${name} serves`, patienceMs, () => readLog().includes("ready: ") || !isAlive(node.child) || undefined)
  if (!isAlive(node.child)) throw new Error(`${name} did not start:\n${readLog()}`)
  return node
}

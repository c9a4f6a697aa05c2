/** Keys, certificates and nodes, made with the commands that docs/NETWORK.md shows. */
import { Keys } from "@distkv/transport-ssh"
import { Effect } from "effect"
import type { ChildProcess } from "node:child_process"
import { readFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { type Command, isAlive, start } from "../run/Processes.ts"
import { system } from "../run/Resources.ts"
import { until } from "../run/Waiting.ts"

export const distkv: Command = [
  process.execPath,
  fileURLToPath(new URL("../../packages/server/bin/distkv.mjs", import.meta.url))
]

export const patienceMs = 120_000

/** Works in this directory from now on. The user's own cluster, agent and proxy are kept out of the run. */
export const workIn = (directory: string): void => {
  process.chdir(directory)
  for (const name of Object.keys(process.env)) {
    if (/^DISTKV_(?!CHROMIUM)|^SSH_AUTH_SOCK$|_proxy$/i.test(name)) Reflect.deleteProperty(process.env, name)
  }
}

const request = (name: string, ...more: ReadonlyArray<string>): void => {
  const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc"
  system("openssl", ...`req -x509 ${key} -subj /CN=${name} -keyout ${name}.key -out ${name}.crt`.split(" "), ...more)
}

export const makeAuthority = (): void => request("ca")

/** Writes a new certificate and key, and returns the flags that serve them. */
export const issue = (name: string, ip: string): string => {
  request(
    name,
    ...`-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:${ip}`.split(" ")
  )
  return `--tls-cert ${name}.crt --tls-key ${name}.key`
}

export const makeKey = (name: string): Keys.NodeKey => Effect.runSync(Keys.init(name, { comment: name })).key

export interface StartedNode {
  readonly child: ChildProcess
  readonly nodeId: string
  readonly http: string
  readonly raft: string
}

/** Starts a node, and waits until it serves. `place` wraps its command. */
export const startNode = async (
  name: string,
  flags: string,
  place: (command: Command) => Command = (command) => command
): Promise<StartedNode> => {
  const args = `start --data-dir ${name} --node-id ${name} --ready-file ${name}.json ${flags}`.split(" ")
  const child = start(place([...distkv, ...args]), `${name}.log`)
  const log = () => readFileSync(`${name}.log`, "utf8")
  await until(`${name} serves`, patienceMs, () => log().includes("ready: ") || !isAlive(child) || undefined)
  if (!isAlive(child)) throw new Error(`${name} did not start:\n${log()}`)
  return { ...JSON.parse(readFileSync(`${name}.json`, "utf8")), child }
}

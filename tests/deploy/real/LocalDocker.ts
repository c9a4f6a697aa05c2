/** This machine's own Docker engine, which makes the guest unnecessary for the steps on Docker. */
import { atExit, hasTool, programIn, readOutput } from "@distkv/harness"
import { execFileSync, spawnSync } from "node:child_process"
import { randomUUID } from "node:crypto"
import { existsSync } from "node:fs"
import { repository } from "../Run.ts"
import { type Machine, quote, scriptLimitMs } from "./Machine.ts"

const socket = "/var/run/docker.sock"

/** The user's variables could name a remote engine, another Compose project or another cluster, so they are dropped. */
const env = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(COMPOSE|DISTKV|DOCKER)_/.test(name))),
  DOCKER_HOST: `unix://${socket}`
}

export const hasLocalDocker = (): boolean =>
  existsSync(socket) && hasTool("docker") && spawnSync("docker", ["info"], { env, timeout: 30_000 }).status === 0

const removeAll = (prefix: string): void => {
  const docker = (...args: ReadonlyArray<string>) =>
    execFileSync("docker", args, { env, encoding: "utf8", timeout: 120_000 })
  const kinds = [
    { kind: "container", list: ["--all", "--format={{.Names}}"], remove: ["--force", "--volumes"] },
    { kind: "volume", list: ["--format={{.Name}}"], remove: [] },
    { kind: "network", list: ["--format={{.Name}}"], remove: [] },
    { kind: "image", list: ["--format={{.Repository}}"], remove: [] }
  ]
  for (const { kind, list, remove } of kinds) {
    const own = docker(kind, "ls", ...list).split("\n").filter((name) => name.startsWith(prefix))
    if (own.length > 0) docker(kind, "rm", ...remove, ...own)
  }
}

/** Whatever has the machine's prefix is removed at the end. The base images and the build cache stay. */
export const useLocalDocker = (context: string): Machine => {
  const prefix = `distkv-check-${randomUUID().slice(0, 8)}`
  const program = `distkv() { node ${quote(programIn(repository))} "$@"; }`
  atExit(() => removeAll(prefix))
  const run = async (script: string): Promise<string> => {
    // An interruption kills only the outer shell. Then timeout gets a signal, and ends the script with its children.
    const limit = ["setpriv", "--pdeathsig=TERM", "timeout", String(scriptLimitMs / 1000)]
    const shell = [...limit, "bash", "-e", "-c", `${program}\n${script}`]
    return (await readOutput(["sh", "-c", '"$@"; exit $?', "sh", ...shell], { cwd: context, env })).trim()
  }
  return { prefix, run }
}

/** The replicas of the systemd unit, on three machines. The image stands in for a machine with distkv installed. */
import { readOutput } from "@distkv/harness"
import assert from "node:assert/strict"
import { chownSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { basename, join } from "node:path"
import { parseEnv } from "node:util"
import type { Deployment, Replica, Site } from "./Deployment.ts"
import { searchPath } from "./Image.ts"
import { probeByRequest } from "./Probes.ts"
import { deployFolder, step } from "./Run.ts"
import { enterRoot, type Environment } from "./Sandbox.ts"

const folder = join(deployFolder, "systemd")
const unitName = "distkv.service"

/** The first of the numbers that `DynamicUser` chooses from. */
const dynamicUser = 61_184

/** The values of a directive of the unit. */
const readDirective = (name: string): ReadonlyArray<string> =>
  readFileSync(join(folder, unitName), "utf8").replaceAll("\\\n", " ").split("\n")
    .filter((line) => line.startsWith(`${name}=`)).map((line) => line.slice(name.length + 1))

const readSingle = (name: string): string => {
  const [value, ...others] = readDirective(name)
  assert(value !== undefined && others.length === 0, `the unit must have one ${name}`)
  return value
}

const readEnvironment = (): Environment => {
  const file = readFileSync(join(folder, basename(readSingle("EnvironmentFile"))), "utf8")
  return parseEnv([...readDirective("Environment"), file].join("\n")) as Environment
}

/** `verify` only warns of an unknown directive or a wrong value, so any output is a failure. */
const verify = async ({ image }: Site): Promise<void> => {
  const unit = { source: join(folder, unitName), target: `/etc/systemd/system/${unitName}` }
  const script = `PATH=${searchPath} systemd-analyze verify --man=no ${unit.target} 2>&1`
  assert.equal(await readOutput([...enterRoot(image.root, [unit]), "sh", "-c", script]), "")
}

const describeReplica = (site: Site, hostname: string, i: number): Replica => {
  assert.equal(readSingle("DynamicUser"), "yes")
  const uid = dynamicUser + i
  const makeOwn = (name: string, mode: number): string => {
    const path = join(site.directory, `${hostname}-${name}`)
    mkdirSync(path, { mode })
    chownSync(path, uid, uid)
    return path
  }
  const state = makeOwn("state", Number.parseInt(readSingle("StateDirectoryMode"), 8))
  const credentials = { source: makeOwn("credentials", 0o500), target: `/run/credentials/${unitName}` }
  for (const [name = "", path = ""] of readDirective("LoadCredential").map((value) => value.split(":"))) {
    writeFileSync(join(credentials.source, name), site.secrets[basename(path) as keyof Site["secrets"]], {
      mode: 0o400
    })
    chownSync(join(credentials.source, name), uid, uid)
  }
  const env: Environment = { PATH: searchPath, CREDENTIALS_DIRECTORY: credentials.target, ...readEnvironment() }
  const words = readSingle("ExecStart").split(/ +/)
    .map((word) => word.replaceAll(/\$\{(\w+)\}/g, (_, name: string) => env[name] ?? ""))
  // The unit has no probes. These are the ones that an operator would use.
  const probe = (path: string) => probeByRequest(site.network.namespaces[i]!, () => `http://127.0.0.1:11000${path}`)
  return {
    sandbox: {
      root: site.image.root,
      hostname,
      user: { uid, gid: uid },
      env,
      mounts: [{ source: state, target: `/var/lib/${readSingle("StateDirectory")}`, isWritable: true }, credentials]
    },
    command: ["sh", "-c", `umask ${readSingle("UMask")} && exec "$@"`, "sh", ...words],
    liveness: [probe("/livez")],
    readiness: probe("/readyz"),
    graceMs: 1000 * Number(readSingle("TimeoutStopSec"))
  }
}

export const readSystemd = async (site: Site): Promise<Deployment> => {
  await step("systemd-analyze verify accepts the unit", () => verify(site))
  const hostnames = (readEnvironment()["DISTKV_PEERS"] ?? "").split(",").map((peer) => peer.replace(/:\d+$/, ""))
  return {
    replicas: hostnames.map((hostname, i) => describeReplica(site, hostname, i)),
    isExposed: false,
    publish: (addresses) => Promise.resolve(hostnames.map((hostname, i) => `${addresses[i]} ${hostname}`))
  }
}

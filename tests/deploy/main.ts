/** `npm run deploy:check`: checks the files in `deploy` with their real parsers, and runs them as processes. */
import { atExit, describeError, endAll, hasTool, readOutput } from "@distkv/harness"
import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { endWithUsage, readCommandLine } from "../../scripts/arguments.mjs"
import { readCompose } from "./Compose.ts"
import { type ControlPlane, startControlPlane } from "./ControlPlane.ts"
import type { Site } from "./Deployment.ts"
import { buildImage, makeContext } from "./Image.ts"
import { readKubernetes } from "./Kubernetes.ts"
import { makeNetwork } from "./Network.ts"
import { step } from "./Run.ts"
import { enter } from "./Sandbox.ts"
import { checkRedisOnCompose, checkRunOnCompose, checkService } from "./Service.ts"
import { readSystemd } from "./Systemd.ts"
import { runTrial } from "./Trial.ts"

const usage = `npm run deploy:check -- [CHECK …] [options]

Checks the files in deploy with their real parsers, and runs three replicas of each as processes. Default: all of

  compose kubernetes kubernetes-tls service service-volumes run-compose run-bucket run-volumes run-python
  redis-compose systemd

  --packed DIRECTORY   use the output of npm run pack, instead of packing again
  --keep               keep the logs and data, as after a failure

It needs Linux, root for the namespaces, the npm registry, and these programs, but no container engine:

  apt-get install bubblewrap curl iproute2 openssl python3-redis systemd
  micromamba create -p DIR -c conda-forge docker-compose etcd kubernetes-client=1.34 kubernetes-server=1.34 minio-server

Put DIR/bin first in PATH.`

interface Platform {
  readonly programs: ReadonlyArray<string>
  readonly check: (site: Site) => Promise<void>
}

const onKubernetes = (
  check: (site: Site, kubectl: ControlPlane["kubectl"]) => Promise<void>,
  ...programs: ReadonlyArray<string>
): Platform => ({
  programs: [
    "etcd",
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "kubectl",
    "curl",
    "openssl",
    ...programs
  ],
  check: async (site) => {
    const { kubectl, stop } = await step("an API server starts", () => startControlPlane(site))
    await check(site, kubectl)
    await stop()
  }
})

const kubernetes = (variant: "base" | "tls"): Platform =>
  onKubernetes(async (site, kubectl) => runTrial(site, await readKubernetes(site, kubectl, variant)))

const platforms = new Map<string, Platform>([
  ["compose", { programs: ["docker-compose"], check: async (site) => runTrial(site, await readCompose(site)) }],
  ["kubernetes", kubernetes("base")],
  ["kubernetes-tls", kubernetes("tls")],
  ["service", onKubernetes((site, kubectl) => checkService(site, kubectl, "service", "bucket"), "minio")],
  ["service-volumes", onKubernetes((site, kubectl) => checkService(site, kubectl, "service", "volumes"), "minio")],
  ["run-compose", { programs: ["docker-compose", "curl"], check: checkRunOnCompose }],
  ["run-bucket", onKubernetes((site, kubectl) => checkService(site, kubectl, "run", "bucket"), "minio")],
  ["run-volumes", onKubernetes((site, kubectl) => checkService(site, kubectl, "run", "volumes"), "minio")],
  ["run-python", onKubernetes((site, kubectl) => checkService(site, kubectl, "run/python", "volumes"), "minio")],
  ["redis-compose", { programs: ["docker-compose", "curl"], check: checkRedisOnCompose }],
  ["systemd", { programs: ["systemd-analyze", "curl"], check: async (site) => runTrial(site, await readSystemd(site)) }]
])

const refuse = (mistake: string): never => endWithUsage(usage, mistake)

const checkAll = async (directory: string, chosen: ReadonlyMap<string, Platform>, packed?: string): Promise<void> => {
  console.log("image")
  const context = await step("the package is packed", () => makeContext(directory, packed))
  const image = await step("the steps of the Dockerfile succeed", () => buildImage(directory, context, "distkv"))
  const network = makeNetwork(3)
  const sandbox = { ...image, namespace: network.hub, hostname: "secret", mounts: [] }
  const makeSecret = (): Promise<string> => readOutput(enter(sandbox, [...image.entrypoint, "secret"]))
  const secrets = await step(
    "the image makes secrets",
    async () => ({ secret: await makeSecret(), "operator-token": await makeSecret() })
  )
  for (const [name, { check }] of chosen) {
    console.log(name)
    mkdirSync(join(directory, name))
    await check({ directory: join(directory, name), context, image, network, secrets })
  }
}

const { positionals, values } = readCommandLine(usage, { keep: { type: "boolean" }, packed: { type: "string" } })
const chosen = positionals.length === 0
  ? platforms
  : new Map(positionals.map((name) => [name, platforms.get(name) ?? refuse(`there is no check ${name}`)]))
const needed = new Set([
  "bwrap",
  "ip",
  "npm",
  "nsenter",
  "setpriv",
  "unshare",
  ...[...chosen.values()].flatMap(({ programs }) => programs)
])
const missing = [...needed].filter((program) => !hasTool(program))
if (missing.length > 0) refuse(`these programs are missing: ${missing.join(", ")}`)
if (process.getuid?.() !== 0) refuse("only root can create the namespaces")

// The replicas run as other users, and must be able to read the image.
process.umask(0o022)
const directory = mkdtempSync(join(tmpdir(), "distkv-deploy-"))
atExit(() => {
  if (values.keep || process.exitCode === 1) console.log(`the logs are in ${directory}`)
  else rmSync(directory, { recursive: true, force: true })
})
try {
  await checkAll(directory, chosen, values.packed)
} catch (error) {
  console.error(describeError(error))
  process.exitCode = 1
}
await endAll()

/** `npm run deploy:check`: runs the files in `deploy` as processes, and on a real systemd, Docker and kubelet. */
import { atExit, describeError, endAll, hasTool, readOutput } from "@distkv/harness"
import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { endWithUsage, readCommandLine } from "../../scripts/arguments.mjs"
import { readCompose } from "./Compose.ts"
import { type ControlPlane, startControlPlane } from "./ControlPlane.ts"
import type { Site } from "./Deployment.ts"
import { buildImage, makeContext } from "./Image.ts"
import { readKubernetes } from "./Kubernetes.ts"
import { makeNetwork } from "./Network.ts"
import { listRealChecks } from "./real/Checks.ts"
import { type Check, once, selection, step } from "./Run.ts"
import { enter } from "./Sandbox.ts"
import { checkRedisOnCompose, checkRunOnCompose, checkService } from "./Service.ts"
import { readSystemd } from "./Systemd.ts"
import { runTrial } from "./Trial.ts"

const usage = `npm run deploy:check -- [CHECK …] [options]

Checks the files in deploy. It needs Linux, root for the namespaces, and the npm registry. Default: all checks.

  --packed DIRECTORY   use the output of npm run pack, instead of packing again
  --keep               keep the logs and data, as after a failure
  --guest DIRECTORY    use the guest that runs there, or create the directory and a guest that stays on
  --step PATTERN       with --guest, run only the steps that match this regular expression

"processes" stands for these checks, which give the files to their real parsers, and run replicas as processes:

  compose kubernetes kubernetes-tls service service-volumes run-compose run-bucket run-volumes run-python
  redis-compose systemd

They need these programs, with DIR/bin first in PATH:

  apt-get install bubblewrap curl iproute2 openssl python3-redis systemd
  micromamba create -p DIR -c conda-forge docker-compose etcd kubernetes-client=1.34 kubernetes-server=1.34 minio-server

"real" stands for these, which run in an emulated guest. The first two use this machine's Docker instead, if it runs:

  real-compose real-images real-systemd real-power-cut real-kubernetes

The guest needs Debian on x64, the git history, micromamba for Kubernetes, and these programs:

  apt-get install bubblewrap debootstrap e2fsprogs openssl qemu-system-x86`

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

const { positionals, values } = readCommandLine(usage, {
  guest: { type: "string" },
  keep: { type: "boolean" },
  packed: { type: "string" },
  step: { type: "string" }
})

const getDirectory = once(() => {
  const directory = mkdtempSync(join(tmpdir(), "distkv-deploy-"))
  atExit(() => {
    if (values.keep || process.exitCode === 1) console.log(`the logs are in ${directory}`)
    else rmSync(directory, { recursive: true, force: true })
  })
  return directory
})

const getContext = once(() => step("the package is packed", () => makeContext(getDirectory(), values.packed)))

const getSite = once(async (): Promise<Omit<Site, "directory">> => {
  const context = await getContext()
  const image = await step("the steps of the Dockerfile succeed", () => buildImage(getDirectory(), context, "distkv"))
  const network = makeNetwork(3)
  const sandbox = { ...image, namespace: network.hub, hostname: "secret", mounts: [] }
  const makeSecret = (): Promise<string> => readOutput(enter(sandbox, [...image.entrypoint, "secret"]))
  const secrets = await step(
    "the image makes secrets",
    async () => ({ secret: await makeSecret(), "operator-token": await makeSecret() })
  )
  return { context, image, network, secrets }
})

const asProcesses = (name: string, { check, programs }: Platform): Check => ({
  programs: ["bwrap", "ip", "npm", "nsenter", "setpriv", "unshare", ...programs],
  run: async () => {
    const directory = join(getDirectory(), name)
    mkdirSync(directory)
    await check({ ...await getSite(), directory })
  }
})

const processes = Array.from(platforms, ([name, platform]) => [name, asProcesses(name, platform)] as const)
const real = listRealChecks(getDirectory, getContext, values.guest === undefined ? undefined : resolve(values.guest))
const checks = new Map([...processes, ...real])
const groups = new Map(Object.entries({ processes, real }))
const chosen = positionals.length === 0 ? checks : new Map(
  positionals.flatMap((name) =>
    groups.get(name) ?? [[name, checks.get(name) ?? refuse(`there is no check ${name}`)] as const]
  )
)
const needed = new Set([...chosen.values()].flatMap(({ programs }) => programs))
const missing = [...needed].filter((program) => !hasTool(program))
if (missing.length > 0) refuse(`these programs are missing: ${missing.join(", ")}`)
if (process.getuid?.() !== 0) refuse("only root can create the namespaces")
if (values.step !== undefined && values.guest === undefined) refuse("--step needs --guest")

// The replicas run as other users, and must be able to read the image.
process.umask(0o022)
try {
  if (values.step !== undefined) selection.pattern = new RegExp(values.step)
  for (const [name, { run }] of chosen) {
    console.log(name)
    await run()
  }
  if (values.step !== undefined && selection.matches === 0) refuse(`no step matches ${values.step}`)
} catch (error) {
  console.error(describeError(error))
  process.exitCode = 1
}
await endAll()

/** `npm run judges`: runs programs and tests that were written for etcd against real nodes. */
import { atExit, cacheFolder, describeError, endAll } from "@distkv/harness"
import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { coreDns } from "./clients/CoreDns.ts"
import { etcd3gw } from "./clients/Etcd3gw.ts"
import { slowLink } from "./clients/SlowLink.ts"
import { manual } from "./Differences.ts"
import { goJudges } from "./go/Suites.ts"
import { type Judge, Score } from "./Judge.ts"
import { kubernetes } from "./kubernetes/Kubernetes.ts"
import { patroni } from "./patroni/Patroni.ts"
import { edges } from "./questions/edges/Edges.ts"
import { etcdctl } from "./questions/Etcdctl.ts"
import { json } from "./questions/Json.ts"
import { twin } from "./questions/Twin.ts"
import { distkv } from "./stores/Distkv.ts"
import { etcd } from "./stores/Etcd.ts"
import { traefik } from "./traefik/Traefik.ts"

const judges: ReadonlyArray<Judge> = [
  edges,
  json,
  etcdctl,
  twin,
  ...goJudges,
  coreDns,
  etcd3gw,
  slowLink,
  traefik,
  patroni,
  kubernetes,
  manual
]

const help = `usage: npm run judges -- [NAME…] [options]     without a name, all judges run

${judges.map(({ about, name }) => `  ${name.padEnd(16)} ${about}`).join("\n")}

  --etcd           judge a real etcd instead of distkv, which shows that the judges are right
  --only REGEX     only the Go tests and lists of questions whose names match
  --keep           keep the logs and data, as after a failure

It needs Debian, openssl and micromamba, and installs all other programs into ${cacheFolder}.`

const refuse = (mistake: string): never => {
  console.error(`${mistake}\n\n${help}`)
  return process.exit(2)
}

const readArguments = () => {
  const flag = { type: "boolean", default: false } as const
  const options = { etcd: flag, help: flag, keep: flag, only: { type: "string", default: "" } } as const
  try {
    const { positionals, values } = parseArgs({ options, allowPositionals: true })
    const find = (name: string): Judge => judges.find((one) => one.name === name) ?? refuse(`there is no judge ${name}`)
    return { ...values, only: new RegExp(values.only), chosen: positionals.length > 0 ? positionals.map(find) : judges }
  } catch (error) {
    return refuse((error as Error).message)
  }
}

/** Removes the variables that would send a program to a proxy or to another server, or change its settings. */
const cleanEnvironment = (): void => {
  const foreign = /^(\w+_proxy$|ETCD|KUBE|OTEL_|PATRONI|PG|TRAEFIK_|DISTKV_(?!SOURCES))/i
  for (const name of Object.keys(process.env)) if (foreign.test(name)) delete process.env[name]
}

const options = readArguments()
if (options.help) {
  console.log(help)
  process.exit(0)
}
const product = options.etcd ? etcd : distkv
try {
  for (const { install } of [product, ...options.chosen]) await install()
} catch (error) {
  console.error(describeError(error))
  process.exit(2)
}
cleanEnvironment()

const score = new Score()
const root = mkdtempSync(join(tmpdir(), "distkv-judges-"))
const isKept = (): boolean => options.keep || score.failed > 0
atExit(() => {
  if (!isKept()) rmSync(root, { recursive: true, force: true, maxRetries: 10 })
})
for (const { name, run } of options.chosen) {
  console.log(`${name}, on ${product.name}`)
  const folder = join(root, name)
  mkdirSync(folder)
  try {
    await run({ product, folder, only: options.only, score })
  } catch (error) {
    score.fail(`${name} runs to its end`, describeError(error))
  }
  await endAll()
}
if (isKept()) console.log(`the logs are in ${root}`)
console.log(`${score.passed} passed, ${score.failed} failed`)
process.exitCode = score.failed === 0 && score.passed > 0 ? 0 : 1

/** Three nodes with TLS and tokens in network namespaces, used from a fourth by distkv, curl, ssh and a browser. */
import { type Command, end, isAlive, start, until } from "@distkv/harness"
import { execFile } from "node:child_process"
import { X509Certificate } from "node:crypto"
import { readFileSync, writeFileSync } from "node:fs"
import { resolve } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { fileURLToPath } from "node:url"
import type { Browser } from "playwright-core"
import { canUseNamespaces, makeNamespaces } from "../network/Namespaces.ts"
import type { Network } from "../network/Network.ts"
import { readOptions, UsageError } from "../run/Options.ts"
import { makeDirectory, removeLeftovers, trySystem } from "../run/Resources.ts"
import { findChromium, launch, visitOtherSites } from "./Browser.ts"
import { Checks } from "./Checks.ts"
import { distkv, issue, makeAuthority, makeKey, patienceMs, type StartedNode, startNode, workIn } from "./Setup.ts"

const help = `npm run chaos -- access [--picture FILE] [--dir DIR] [--keep]
Runs three nodes with TLS and tokens in network namespaces, and uses them from a fourth. It needs root on Linux, ip,
OpenSSL 3, curl, ssh and Chromium. The picture of the dashboard goes to tests/chaos/results/access.png by default.`

const names = ["n1", "n2", "n3"]
const parseHost = (address: string): string => address.split(":")[0] ?? ""

const startCluster = async (network: Network): Promise<ReadonlyArray<StartedNode>> => {
  makeAuthority()
  const keys = names.map(makeKey)
  const ann = makeKey("ann")
  writeFileSync("hosts", keys.map(({ line }, i) => `[${parseHost(network.raftAddress(i))}]:12000 ${line}\n`).join(""))
  return Promise.all(names.map((name, i) => {
    writeFileSync(`${name}/authorized.keys`, keys.map(({ line }) => `${line}\n`).join(""))
    writeFileSync(`${name}/authorized.clients`, `role="write",prefix="shop/" ${ann.line}\n`)
    const raft = network.raftAddress(i)
    const entry = i === 0 ? "--bootstrap" : `--join ${network.raftAddress(0)}`
    const flags = `--raft ${raft} --http 0.0.0.0:11000 ${issue(name, parseHost(raft))} ${entry}`
    return startNode(name, flags, (command) => network.at(i, command))
  }))
}

/** A shell in the fourth namespace. */
class Visitor {
  readonly checks = new Checks()
  readonly at: (command: Command) => Command

  constructor(network: Network) {
    this.at = (command) => network.at(names.length, command)
  }

  /** The output of a line, followed by its exit status if it fails. */
  run(line: string): Promise<string> {
    const script = `node=$0 program=$1; distkv() { "$node" "$program" "$@"; }; ${line}`
    const [name, ...args] = this.at(["sh", "-c", script, ...distkv])
    return new Promise((done) =>
      execFile(
        name,
        args,
        { timeout: patienceMs },
        (error, out, err) => done(`${out}${err}${error === null ? "" : `exit ${error.code}`}`)
      )
    )
  }

  async expect(line: string, expected: RegExp): Promise<void> {
    this.checks.expect(`$ ${line}`, await this.run(line), expected)
  }
}

const curl = "curl -sS --cacert ca.crt"
const bearer = '-H "Authorization: Bearer $(cat shop.token)"'

const checkTls = async (visitor: Visitor, { child, http, nodeId, raft }: StartedNode): Promise<void> => {
  const shop = `--endpoint ${http} --ca-file ca.crt --token-file shop.token`
  await visitor.expect(`${curl} ${http}/v1/kv/shop/greeting`, /"status":401/)
  await visitor.expect("distkv token create ops --role admin --data-dir n1 --ca-file ca.crt > ops.token", /^created/)
  const ops = shop.replace("shop.token", "ops.token")
  await visitor.expect(`distkv token create shop --role write --prefix shop/ ${ops} > shop.token`, /^created/)
  await visitor.expect(`distkv set shop/greeting hello ${shop} --json`, /"created":true/)
  await visitor.expect(`distkv set payroll 1 ${shop}`, /exit 7$/)
  await visitor.expect(`distkv get shop/greeting --endpoint ${http}`, /--ca-file/)
  await visitor.expect(`distkv backup copy ${ops}`, /1 key as of/)
  await visitor.expect(`${curl} ${bearer} ${http}/v1/kv/shop/greeting`, /^hello$/)
  await visitor.expect(`curl -sS ${http.replace("https", "http")}/livez`, /uses TLS/)
  issue(nodeId, parseHost(raft))
  const { serialNumber } = new X509Certificate(readFileSync(`${nodeId}.crt`))
  const serial = `openssl s_client -connect ${new URL(http).host} </dev/null 2>/dev/null | openssl x509 -noout -serial`
  await until(
    "the new certificate is served",
    patienceMs,
    async () => (await visitor.run(serial)).includes(serialNumber) || undefined,
    300
  )
  const loads = () => readFileSync(`${nodeId}.log`, "utf8").split("serving the TLS certificate").length - 1
  child.kill("SIGHUP")
  await until("SIGHUP reloads the certificate", patienceMs, () => loads() === 3 || undefined)
  console.log(`${nodeId} serves its renewed certificate, and has read it again on SIGHUP`)
}

const checkSsh = async (visitor: Visitor, browser: Browser, { nodeId, raft }: StartedNode): Promise<void> => {
  const ann = `--endpoint ssh://${raft} --ssh-key ann/id_ed25519 --ssh-known-hosts`
  await visitor.expect(`distkv get shop/greeting ${ann} hosts`, /^hello$/)
  await visitor.expect(`distkv get shop/greeting ${ann} /dev/null`, /host key .* is not in/)
  const login = `-F none -oBatchMode=yes -oUserKnownHostsFile=hosts -i ann/id_ed25519 -p 12000 ${parseHost(raft)}`
  for (const other of ["-W raft:1", "-W 127.0.0.1:11000", "-s distkv-control"]) {
    await visitor.expect(`ssh -n -l raft ${login} ${other}`, /open failed/)
  }
  const forwarding = `${login} -N -L 11000:http:80`
  console.log(`$ ssh ${forwarding} &`)
  const ssh = start(visitor.at(["ssh", ...forwarding.split(" ")]), "ssh.log")
  const through = "curl -sS http://127.0.0.1:11000"
  await until(
    "the tunnel",
    patienceMs,
    async () => (await visitor.run(`${through}/livez`)) === "ok\n" || undefined,
    200
  )
  await visitor.expect(`${through}/v1/whoami`, /"name":"ann".*"via":"ssh"/)
  await visitor.expect(`${through}/key -d '{"shop/curl":"x"}' -o /dev/null -w '%{http_code}'`, /^200$/)
  await visitor.expect(`${through}/v1/kv/payroll`, /"status":403/)
  await visitor.expect(`${through}/v1/whoami -H "Host: 0.0.0.0:11000"`, /"status":403/)
  await visitOtherSites(browser, visitor.at, visitor.checks)
  await visitor.expect(`${through}/v1/kv/shop/page`, /KeyNotFound/)
  writeFileSync(`${nodeId}/authorized.clients`, "")
  await until("the removed key loses its tunnel", patienceMs, () => isAlive(ssh) ? undefined : true)
  visitor.checks.expect("ssh, after its key is removed", readFileSync("ssh.log", "utf8"), /closed|reset/)
  await visitor.expect(`distkv get shop/greeting ${ann} hosts`, /exit 7$/)
}

const killLeader = async (
  visitor: Visitor,
  browser: Browser,
  nodes: ReadonlyArray<StartedNode>,
  picture: string
): Promise<void> => {
  const { leader } = JSON.parse(await visitor.run(`${curl} ${bearer} ${nodes[0]?.http}/v1/cluster`))
  const [victim, follower] = [true, false].map((leads) => nodes.find(({ nodeId }) => (nodeId === leader) === leads))
  if (victim === undefined || follower === undefined) throw new Error("the cluster has no leader")
  const page = await browser.newPage({ viewport: { width: 1200, height: 880 } })
  await page.goto(follower.http)
  await page.getByLabel("Token").fill(readFileSync("ops.token", "utf8").trim())
  await page.keyboard.press("Enter")
  await page.getByText("is the leader in term").waitFor()
  const ops = `--endpoint ${follower.http} --ca-file ca.crt --token-file ops.token`
  const bench = `bench --clients 2 --keys 100 --read-ratio 0.7 --duration 2m ${ops}`
  const load = start(visitor.at([...distkv, ...bench.split(" ")]), "bench.log")
  // The charts need some history.
  await sleep(15_000)
  await end(victim.child, "SIGKILL")
  const news = await page.getByText("became the leader").first().innerText()
  visitor.checks.expect(
    `the dashboard of ${follower.nodeId}, after ${victim.nodeId} is killed`,
    news,
    /became the leader/
  )
  await sleep(4000)
  await page.screenshot({ path: picture })
  await end(load, "SIGINT")
  await visitor.expect(`distkv status --endpoint ${victim.http} ${ops}`, /https:.*https:.*https:/s)
  await visitor.expect(`distkv token revoke shop ${ops}`, /^revoked shop/)
  await visitor.expect(`${curl} ${bearer} ${follower.http}/v1/kv/shop/greeting`, /"status":401/)
}

export const access = async (args: ReadonlyArray<string>): Promise<void> => {
  const options = readOptions(args, { picture: { type: "string" } }, help)
  if (options === undefined) return
  const chromium = findChromium()
  if (chromium === undefined) throw new UsageError("Chromium is missing: install it, or set DISTKV_CHROMIUM")
  for (const [tool, flag] of Object.entries({ openssl: "version", curl: "-V", ssh: "-V" })) {
    if (trySystem(tool, flag) === undefined) throw new UsageError(`${tool} is missing: install it`)
  }
  if (!canUseNamespaces()) {
    throw new UsageError("network namespaces cannot be created: run this as root on Linux, with ip")
  }
  const picture = resolve(options.picture ?? fileURLToPath(new URL("../results/access.png", import.meta.url)))
  removeLeftovers(options.dir)
  workIn(makeDirectory(resolve(options.dir), () => options.keep))
  const network = await makeNamespaces(names.length + 1)
  const nodes = await startCluster(network)
  const visitor = new Visitor(network)
  await checkTls(visitor, nodes[1]!)
  const browser = await launch(visitor.at([chromium]), nodes)
  try {
    await checkSsh(visitor, browser, nodes[2]!)
    await killLeader(visitor, browser, nodes, picture)
  } finally {
    await browser.close()
  }
  await Promise.all(nodes.map(({ child }) => end(child, "SIGKILL")))
  console.log(`the picture is ${picture}`)
  visitor.checks.conclude("access")
}

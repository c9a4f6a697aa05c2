/** The three servers of `deploy/kubernetes` on a real kubelet. */
import assert from "node:assert/strict"
import { randomUUID } from "node:crypto"
import { basename } from "node:path"
import { namespace } from "../ControlPlane.ts"
import { volumesFolder } from "../guest/Kubernetes.ts"
import { repeatableStep } from "../Run.ts"
import { type Machine, repeatUntil, withLogs } from "./Machine.ts"
import { readCommands } from "./Manual.ts"
import { checkRecover, checkReplace, checkRestart, checkRestore } from "./Runbooks.ts"
import {
  awaitReady,
  awaitVoters,
  curl,
  expectKey,
  expectKeys,
  expectSameCluster,
  findLeader,
  type Name,
  names,
  type Servers,
  writeKey
} from "./Servers.ts"

const domain = `${namespace}.svc`

const printLogs = `kubectl get pods,pvc --output wide; kubectl events | tail -n 30
  tail -n 30 /var/log/pods/*/*/*.log; journalctl --lines 30 --no-pager`

const podOf = (name: Name): string => `distkv-${names.indexOf(name)}`

const printField = (object: string, path: string): string => `kubectl get ${object} --output 'jsonpath={${path}}'`

const printContainer = (name: Name): string =>
  printField(`pod/${podOf(name)}`, ".status.containerStatuses[0].containerID")

/** A script that kills a server, after it has done `damage` to the folder `$volume`. The kubelet starts it again. */
const crash = (name: Name, damage: string): string =>
  `volume=${volumesFolder}/$(${printField(`pvc/data-${podOf(name)}`, ".spec.volumeName")})
  container=$(${printContainer(name)})
  signal() { ctr --namespace k8s.io tasks kill --signal $1 \${container#containerd://}; }
  signal STOP; ${damage}; signal KILL`

const describeServers = (machine: Machine, scheme: "http" | "https"): Servers => ({
  prefix: machine.prefix,
  run: (script) =>
    machine.run(`export KUBECONFIG=/etc/kubernetes/kubeconfig CURL_CA_BUNDLE=tls-secret/ca.crt\n${script}`),
  reach: (name, program, path) => `${program} ${scheme}://${podOf(name)}.distkv-peers.${domain}:11000${path}`,
  // It stays dead, because it can no longer open its volume.
  kill: (name) => crash(name, "chmod 0 $volume"),
  printStart: (name) => printField(`pod/${podOf(name)}`, ".status.containerStatuses[0].state.running.startedAt")
})

/** Runs `change` while a client writes through the Service. Each server must then have every acknowledged write. */
const underWrites = async (servers: Servers, change: () => Promise<void>): Promise<void> => {
  const prefix = randomUUID().slice(0, 8)
  const [running, results] = [`/run/${prefix}.running`, `/run/${prefix}.results`]
  const count = `$(grep -c ^2 ${results} || true)`
  const awaitMore = `before=${count}; ${repeatUntil(`(( ${count} > before + 10 ))`)}`
  // Each write has a new connection, so that the Service chooses its server.
  await servers.run(`touch ${running} ${results}
    for ((i = 0; ; i++)); do
      [ -e ${running} ] || break
      ${curl} -X PUT -d $i -H 'Connection: close' --rate 10/s -o /dev/null -w '%{http_code} %{url}\\n' \
        "http://distkv.${domain}:11000/v1/kv/${prefix}-$i-[1-20]" >> ${results} || sleep 0.1
    done &> /dev/null &`)
  try {
    await servers.run(awaitMore)
    await change()
    await servers.run(awaitMore)
  } finally {
    await servers.run(`rm ${running}`)
  }
  const lines = (await servers.run(`cat ${results}`)).split("\n")
  const keys = lines.filter((line) => line.startsWith("2")).map((line) => basename(line))
  await expectKeys(servers, prefix, keys)
  assert.ok(2 * keys.length > lines.length, `only ${keys.length} of ${lines.length} writes were acknowledged`)
  console.log(`        ${keys.length} of ${lines.length} writes were acknowledged, and each server has them all`)
}

const deleteLeader = async (servers: Servers): Promise<void> => {
  const leader = await findLeader(servers)
  const container = await servers.run(printContainer(leader))
  await servers.run(`kubectl delete pod ${podOf(leader)}`)
  await awaitReady(servers)
  assert.notEqual(await servers.run(printContainer(leader)), container)
}

/** Unlike after the runbook, the empty server has the pod and the address of the dead one, which said no goodbye. */
const wipeLeader = async (servers: Servers): Promise<void> => {
  const [before, leader] = [await awaitVoters(servers), await findLeader(servers)]
  await servers.run(crash(leader, "find $volume -mindepth 1 -delete"))
  await awaitReady(servers)
  const after = await awaitVoters(servers)
  assert.equal(after.cluster, before.cluster)
  assert.deepEqual(after.nodes.map((id) => before.nodes.includes(id)), names.map((name) => name !== leader))
}

const switchToTls = async (plain: Servers, secure: Servers): Promise<void> => {
  const [before, key] = [await awaitVoters(plain), await writeKey(plain)]
  await plain.run(`kubectl create secret generic distkv-tls --from-file tls-secret
    kubectl apply --kustomize kubernetes/tls
    kubectl rollout status statefulset/distkv
    kubectl exec distkv-0 -- distkv status --data-dir /var/lib/distkv`)
  await expectKey(secure, key)
  assert.deepEqual(await awaitVoters(secure), before)
  assert.equal(await secure.run(`${curl} https://distkv.${domain}:11000/v1/kv/${key}`), key)
}

export const checkStatefulSet = async (machine: Machine): Promise<void> => {
  const { start } = readCommands("standalone-servers.md", "Kubernetes", ["start"])
  const { functions, recover, replace, restart, restore } = readCommands("runbooks.md", "Kubernetes", [
    ...["restart", "replace", "functions", "restore", "recover"] as const
  ])
  const servers = describeServers(machine, "http")
  const stepUnderWrites = (description: string, change: () => Promise<void>): Promise<void> =>
    repeatableStep(`under writes, ${description}`, () => underWrites(servers, change))
  await withLogs(servers, printLogs, async () => {
    await repeatableStep("Kubernetes starts, and its machine is ready", () => servers.run("start-kubernetes"))
    await repeatableStep("the manual's commands start three pods", async () => {
      await servers.run(`mkdir -p secrets; for name in secret operator-token; do distkv secret > secrets/$name; done`)
      await servers.run(start)
      await awaitVoters(servers)
    })
    await stepUnderWrites("the runbook makes a rolling update", () => checkRestart(servers, restart))
    await stepUnderWrites("the leader's pod is deleted", () => expectSameCluster(servers, () => deleteLeader(servers)))
    await stepUnderWrites("the leader crashes and loses its volume's files", () => wipeLeader(servers))
    await stepUnderWrites("the runbook replaces a node and its volume", () => checkReplace(servers, replace))
    await repeatableStep("the runbook restores a backup", () => checkRestore(servers, functions + restore))
    await repeatableStep("the runbook recovers from a lost quorum", () => checkRecover(servers, functions + recover))
    await repeatableStep(
      "kubernetes/tls replaces the pods with ones that serve HTTPS",
      () => switchToTls(servers, describeServers(machine, "https"))
    )
  })
}

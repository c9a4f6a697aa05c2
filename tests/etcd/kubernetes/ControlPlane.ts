/**
 * A Kubernetes control plane on loopback. One API server has its watch cache, and one has none, so that lists and
 * watches reach the store. There is no kubelet: pods are scheduled, and never run.
 */
import { type Command, drawPort, end, makeIdentity, start } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { randomUUID } from "node:crypto"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Store } from "../stores/Store.ts"
import { Api } from "./Api.ts"

type Part = "cached" | "direct" | "controllers" | "scheduler"

export interface ControlPlane {
  readonly store: Store
  readonly cached: Api
  readonly direct: Api
  readonly launch: (part: Part) => void
  readonly kill: (part: Part) => Promise<void>
}

export const eventSeconds = 10

export const prepareControlPlane = async (folder: string, store: Store): Promise<ControlPlane> => {
  const { cert, key } = makeIdentity(folder, "kubernetes", { names: "IP:127.0.0.1" })
  const accounts = makeIdentity(folder, "accounts")
  const [token, tokens, config] = [randomUUID(), join(folder, "tokens.csv"), join(folder, "kubeconfig")]
  const [cachedPort, directPort] = [await drawPort(), await drawPort()]
  const connect = (port: number): Api => new Api(`https://127.0.0.1:${port}`, cert, token)
  const [cached, direct] = [connect(cachedPort), connect(directPort)]
  writeFileSync(tokens, `${token},admin,admin,system:masters\n`)
  writeFileSync(
    config,
    JSON.stringify({
      "current-context": "judge",
      clusters: [{ name: "judge", cluster: { server: cached.url, "certificate-authority": cert } }],
      users: [{ name: "judge", user: { token } }],
      contexts: [{ name: "judge", context: { cluster: "judge", user: "judge" } }]
    })
  )

  const { members, tls } = store
  const apiServer = (port: number): Command => [
    "kube-apiserver",
    // A loopback address may be advertised only without the reconciler of endpoints.
    ...["--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none"],
    ...[`--secure-port=${port}`, `--cert-dir=${folder}`, `--tls-cert-file=${cert}`, `--tls-private-key-file=${key}`],
    `--etcd-servers=${members.map(({ url }) => url).join(",")}`,
    ...tls === undefined
      ? []
      : [`--etcd-cafile=${tls.ca}`, `--etcd-certfile=${tls.client.cert}`, `--etcd-keyfile=${tls.client.key}`],
    ...["--etcd-compaction-interval=20s", `--event-ttl=${eventSeconds}s`, "--lease-reuse-duration-seconds=1"],
    ...[`--token-auth-file=${tokens}`, "--authorization-mode=Node,RBAC", "--service-cluster-ip-range=10.96.0.0/24"],
    ...["--service-account-issuer=kubernetes", `--service-account-key-file=${accounts.cert}`],
    `--service-account-signing-key-file=${accounts.key}`
  ]
  const elected = [
    ...[`--kubeconfig=${config}`, "--secure-port=0", "--bind-address=127.0.0.1"],
    ...["--leader-elect-lease-duration=20s", "--leader-elect-renew-deadline=18s"]
  ]
  const commands: Readonly<Record<Part, Command>> = {
    cached: apiServer(cachedPort),
    direct: [...apiServer(directPort), "--watch-cache=false"],
    controllers: [
      "kube-controller-manager",
      ...elected,
      ...[`--service-account-private-key-file=${accounts.key}`, `--root-ca-file=${cert}`],
      ...[`--flex-volume-plugin-dir=${join(folder, "volumes")}`, "--kube-api-qps=200", "--kube-api-burst=400"]
    ],
    scheduler: ["kube-scheduler", ...elected]
  }
  const running = new Map<Part, ChildProcess>()
  return {
    store,
    cached,
    direct,
    launch: (part) => void running.set(part, start(commands[part], join(folder, `${part}.log`), { ipc: false })),
    kill: async (part) => {
      const child = running.get(part)
      if (child !== undefined) await end(child)
    }
  }
}

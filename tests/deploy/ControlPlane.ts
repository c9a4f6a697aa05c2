/** A Kubernetes API server with its controllers, in the namespace of clients. There is no scheduler and no kubelet. */
import { type Command, end, makeIdentity, readOutput, start, until } from "@distkv/harness"
import { randomUUID } from "node:crypto"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Site } from "./Deployment.ts"
import { patienceMs } from "./Run.ts"

export interface ControlPlane {
  /** Runs `kubectl`. A warning is a failure. */
  readonly kubectl: (...args: ReadonlyArray<string>) => Promise<string>
  readonly stop: () => Promise<unknown>
}

/** The namespace that `kubectl` works in. */
export const namespace = "shop"

export const startControlPlane = async ({ directory, network }: Site): Promise<ControlPlane> => {
  const inHub = (...command: ReadonlyArray<string>): Command => ["ip", "netns", "exec", network.hub, ...command]
  const launch = (name: string, ...args: ReadonlyArray<string>) =>
    start(inHub(name, ...args), join(directory, `${name}.log`), { ipc: false })
  const { cert: certificate, key } = makeIdentity(directory, "tls", { names: "IP:127.0.0.1" })
  const [token, tokens, config] = [randomUUID(), join(directory, "tokens.csv"), join(directory, "kubeconfig")]
  writeFileSync(tokens, `${token},admin,admin,system:masters\n`)
  writeFileSync(
    config,
    JSON.stringify({
      "current-context": "check",
      clusters: [{
        name: "check",
        cluster: { server: "https://127.0.0.1:6443", "certificate-authority": certificate }
      }],
      users: [{ name: "check", user: { token } }],
      contexts: [{ name: "check", context: { cluster: "check", user: "check", namespace } }]
    })
  )
  const common = [`--kubeconfig=${config}`, `--cache-dir=${join(directory, "cache")}`, "--warnings-as-errors"]
  const kubectl: ControlPlane["kubectl"] = (...args) => readOutput(inHub("kubectl", ...common, ...args))

  const store = launch("etcd", `--data-dir=${join(directory, "etcd")}`)
  const server = launch(
    "kube-apiserver",
    ...["--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none"],
    ...["--etcd-servers=http://127.0.0.1:2379", "--service-cluster-ip-range=10.96.0.0/24"],
    ...[`--tls-cert-file=${certificate}`, `--tls-private-key-file=${key}`, `--token-auth-file=${tokens}`],
    ...[`--service-account-key-file=${certificate}`, `--service-account-signing-key-file=${key}`],
    ...["--service-account-issuer=check", "--watch-cache=false", `--cert-dir=${directory}`]
  )
  await until("the API server is ready", patienceMs, () => kubectl("get", "--raw", "/readyz"), 2000)
  const controllers = launch(
    "kube-controller-manager",
    ...[`--kubeconfig=${config}`, "--secure-port=0", "--leader-elect=false"],
    "--controllers=statefulset,deployment,replicaset,serviceaccount,endpointslice,disruption"
  )
  return { kubectl, stop: () => Promise.all([controllers, server, store].map((child) => end(child))) }
}

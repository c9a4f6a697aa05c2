/** A Kubernetes API server with its controllers and scheduler, in the namespace of clients. There is no kubelet. */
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

/** Returns the file. The scheduler ignores volumes, since no storage driver provides them. */
const configureScheduler = (directory: string, kubeconfig: string): string => {
  const file = join(directory, "scheduler.json")
  const disabled = ["VolumeBinding", "VolumeZone", "NodeVolumeLimits"].map((name) => ({ name }))
  writeFileSync(
    file,
    JSON.stringify({
      apiVersion: "kubescheduler.config.k8s.io/v1",
      kind: "KubeSchedulerConfiguration",
      clientConnection: { kubeconfig },
      leaderElection: { leaderElect: false },
      profiles: [{ plugins: { multiPoint: { disabled } } }]
    })
  )
  return file
}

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
    ...["--service-account-issuer=check", "--watch-cache=false", `--cert-dir=${directory}`],
    // No kubelet reports that a machine is ready.
    "--disable-admission-plugins=TaintNodesByCondition",
    // This gives a pod the zone of its machine. It is the default from 1.35 on.
    "--feature-gates=PodTopologyLabelsAdmission=true"
  )
  await until("the API server is ready", patienceMs, () => kubectl("get", "--raw", "/readyz"), 2000)
  const controllers = launch(
    "kube-controller-manager",
    ...[`--kubeconfig=${config}`, "--secure-port=0", "--leader-elect=false"],
    "--controllers=statefulset,deployment,replicaset,job,serviceaccount,endpointslice,disruption"
  )
  const scheduler = launch("kube-scheduler", `--config=${configureScheduler(directory, config)}`, "--secure-port=0")
  return { kubectl, stop: () => Promise.all([scheduler, controllers, server, store].map((child) => end(child))) }
}

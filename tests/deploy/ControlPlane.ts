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

/** Writes the API server's certificate and its one token into `directory`, and a `kubeconfig` that uses them. */
export const writeCredentials = (directory: string): void => {
  makeIdentity(directory, "tls", { names: "IP:127.0.0.1" })
  const token = randomUUID()
  writeFileSync(join(directory, "tokens.csv"), `${token},admin,admin,system:masters\n`)
  writeFileSync(
    join(directory, "kubeconfig"),
    JSON.stringify({
      "current-context": "check",
      clusters: [{ name: "check", cluster: { server: "https://127.0.0.1:6443", "certificate-authority": "tls.crt" } }],
      users: [{ name: "check", user: { token } }],
      contexts: [{ name: "check", context: { cluster: "check", user: "check", namespace } }]
    })
  )
}

/** The flags of an API server that finds the files of `writeCredentials` in `directory`. */
export const listServerFlags = (directory: string): ReadonlyArray<string> => {
  const [certificate, key, tokens] = ["tls.crt", "tls.key", "tokens.csv"].map((name) => join(directory, name))
  return [
    ...["--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none"],
    ...["--etcd-servers=http://127.0.0.1:2379", "--service-cluster-ip-range=10.96.0.0/24"],
    ...[`--tls-cert-file=${certificate}`, `--tls-private-key-file=${key}`, `--token-auth-file=${tokens}`],
    ...[`--service-account-key-file=${certificate}`, `--service-account-signing-key-file=${key}`],
    ...["--service-account-issuer=check", "--watch-cache=false", `--cert-dir=${directory}`],
    // No controller would remove the taint of a new machine.
    "--disable-admission-plugins=TaintNodesByCondition",
    // This gives a pod the zone of its machine. It is the default from 1.35 on.
    "--feature-gates=PodTopologyLabelsAdmission=true"
  ]
}

export const startControlPlane = async ({ directory, network }: Site): Promise<ControlPlane> => {
  const inHub = (...command: ReadonlyArray<string>): Command => ["ip", "netns", "exec", network.hub, ...command]
  const launch = (name: string, ...args: ReadonlyArray<string>) =>
    start(inHub(name, ...args), join(directory, `${name}.log`), { ipc: false })
  writeCredentials(directory)
  const config = join(directory, "kubeconfig")
  const common = [`--kubeconfig=${config}`, `--cache-dir=${join(directory, "cache")}`, "--warnings-as-errors"]
  const kubectl: ControlPlane["kubectl"] = (...args) => readOutput(inHub("kubectl", ...common, ...args))

  const store = launch("etcd", `--data-dir=${join(directory, "etcd")}`)
  const server = launch("kube-apiserver", ...listServerFlags(directory))
  await until("the API server is ready", patienceMs, () => kubectl("get", "--raw", "/readyz"), 2000)
  const controllers = launch(
    "kube-controller-manager",
    ...[`--kubeconfig=${config}`, "--secure-port=0", "--leader-elect=false"],
    "--controllers=statefulset,deployment,replicaset,job,serviceaccount,endpointslice,disruption"
  )
  const scheduler = launch("kube-scheduler", `--config=${configureScheduler(directory, config)}`, "--secure-port=0")
  return { kubectl, stop: () => Promise.all([scheduler, controllers, server, store].map((child) => end(child))) }
}

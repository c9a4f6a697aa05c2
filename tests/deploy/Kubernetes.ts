/** The replicas of the manifests: the pods that the real controllers create, with the names that they publish. */
import { makeIdentity, until } from "@distkv/harness"
import assert from "node:assert/strict"
import { mkdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { type ControlPlane, namespace } from "./ControlPlane.ts"
import type { Deployment, Site } from "./Deployment.ts"
import { describePod, type Pod, type Secrets } from "./Kubelet.ts"
import { probeByCommand } from "./Probes.ts"
import { deployFolder, patienceMs, step } from "./Run.ts"
import { checkSpread, createMachines, type Machine, withoutZones } from "./Scheduling.ts"

type Kubectl = ControlPlane["kubectl"]

interface Endpoint {
  readonly addresses: readonly [string]
  readonly hostname?: string
  readonly conditions: { readonly ready: boolean }
}

export const list = async <A>(kubectl: Kubectl, ...what: ReadonlyArray<string>): Promise<ReadonlyArray<A>> =>
  JSON.parse(await kubectl("get", ...what, "--output=json")).items

/** Retries an assertion, because controllers work in the background. */
const eventually = <A>(condition: string, check: () => Promise<A>): Promise<A> =>
  until(condition, patienceMs, check, 1000)

/** Waits until a service leads to exactly these addresses. */
const awaitEndpoints = (kubectl: Kubectl, service: string, addresses: ReadonlyArray<string>) =>
  eventually(`the service ${service} has ${addresses.length} ready addresses`, async () => {
    const selector = `--selector=kubernetes.io/service-name=${service}`
    const slices = await list<{ endpoints: ReadonlyArray<Endpoint> | null }>(kubectl, "endpointslices", selector)
    const ready = slices.flatMap(({ endpoints }) => endpoints ?? []).filter(({ conditions }) => conditions.ready)
    assert.deepEqual(new Set(ready.flatMap((endpoint) => endpoint.addresses)), new Set(addresses))
    return ready
  })

const createNamespace = async (kubectl: Kubectl): Promise<void> => {
  await kubectl("create", "namespace", namespace)
  const levels = ["enforce", "warn"].map((mode) => `pod-security.kubernetes.io/${mode}=restricted`)
  await kubectl("label", "namespace", namespace, ...levels)
  await eventually("the namespace has its account", () => kubectl("get", "serviceaccount", "default"))
  await assert.rejects(kubectl("run", "unrestricted", "--image=distkv", "--dry-run=server"), /violates PodSecurity/)
}

/** Returns the files of the Secret `distkv-tls`, for exactly the names that the manual demands. */
export const makeTlsSecret = (directory: string): Secrets[string] => {
  mkdirSync(directory)
  const files = makeIdentity(directory, "tls", {
    names: `DNS:*.distkv-peers.${namespace}.svc,DNS:distkv.${namespace}.svc`
  })
  const certificate = readFileSync(files.cert, "utf8")
  return { "tls.crt": certificate, "ca.crt": certificate, "tls.key": readFileSync(files.key, "utf8") }
}

export interface Pods extends Pick<Deployment, "publish"> {
  readonly pods: ReadonlyArray<Pod>
  /** Waits until the Service for clients leads to all pods, and a drain may take exactly one. */
  readonly reportReady: () => Promise<void>
}

/** Applies the manifests in `folder`, whose Services are `service` and `service-peers`. */
export const createPods = async (
  site: Site,
  kubectl: Kubectl,
  folder: string,
  service: string,
  machines: ReadonlyArray<Machine> = withoutZones
): Promise<Pods> => {
  const apply = ["apply", "--kustomize", folder, "--validate=strict"]
  await step("a namespace enforces the pod security level restricted", () => createNamespace(kubectl))
  await step(
    "a server-side dry run accepts the manifests, without a warning",
    () => kubectl(...apply, "--dry-run=server")
  )
  const pods = await step("the controller creates all pods before one is ready", async () => {
    await createMachines(kubectl, site.directory, machines)
    await kubectl(...apply)
    return eventually("three pods are scheduled", async () => {
      const found = await list<Pod>(kubectl, "pods")
      assert.equal(found.length, 3)
      assert(found.every(({ spec }) => spec.nodeName !== undefined))
      return found
    })
  })
  await step("the scheduler gives each a machine of its own", () => checkSpread(pods))

  let addresses: ReadonlyArray<string> = []
  const report = async (ready: "True" | "False"): Promise<void> => {
    for (const [i, { metadata }] of pods.entries()) {
      const ip = addresses[i]
      const podIPs = [{ ip }]
      const status = { phase: "Running", podIP: ip, podIPs, conditions: [{ type: "Ready", status: ready }] }
      await kubectl(
        "patch",
        "pod",
        metadata.name,
        "--subresource=status",
        "--type=merge",
        "-p",
        JSON.stringify({ status })
      )
    }
  }
  return {
    pods,
    publish: async (assigned) => {
      addresses = assigned
      await report("False")
      const endpoints = await awaitEndpoints(kubectl, `${service}-peers`, addresses)
      await awaitEndpoints(kubectl, service, [])
      const name = `${service}-peers.${namespace}.svc`
      return endpoints.map(({ addresses: [address], hostname }) =>
        hostname === undefined ? `${address} ${name}` : `${address} ${hostname}.${name} ${name}`
      )
    },
    reportReady: async () => {
      await report("True")
      await awaitEndpoints(kubectl, service, addresses)
      await eventually("the budget allows one disruption", async () => {
        const [budget] = await list<{ status: { disruptionsAllowed: number } }>(kubectl, "poddisruptionbudgets")
        assert.equal(budget?.status.disruptionsAllowed, 1)
        return true
      })
    }
  }
}

export const readKubernetes = async (site: Site, kubectl: Kubectl, variant: "base" | "tls"): Promise<Deployment> => {
  const folder = join(deployFolder, "kubernetes", variant)
  const { pods, publish, reportReady } = await createPods(site, kubectl, folder, "distkv")
  const tls = join(site.directory, "tls")
  const secrets = { distkv: site.secrets, "distkv-tls": makeTlsSecret(tls) }
  return {
    replicas: pods.map((pod) => describePod(site, pod, secrets))
      // Kubernetes ignores the image's health check. It runs here too, as this is the only trial with TLS.
      .map((replica) => ({ ...replica, liveness: [...replica.liveness, probeByCommand(site.image.healthcheck)] })),
    isExposed: true,
    authority: variant === "tls" ? { source: join(tls, "tls.crt"), target: "/etc/ca.crt" } : undefined,
    publish,
    checkReady: reportReady
  }
}

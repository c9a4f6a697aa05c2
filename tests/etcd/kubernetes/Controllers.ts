/** Checks of the controller manager and the scheduler. */
import { eventually, expectSame, Mismatch } from "../Judge.ts"
import { inNamespace } from "./Api.ts"
import type { ControlPlane } from "./ControlPlane.ts"

const deployments = inNamespace("apps", "deployments", "/apis/apps/v1")
const replicaSets = inNamespace("apps", "replicasets", "/apis/apps/v1")

/** Waits until a field of a leader's lease has a value other than `old`, and returns it. */
const awaitLease = ({ direct }: ControlPlane, name: string, field: "holderIdentity" | "renewTime", old?: string) =>
  eventually(`the lease ${name} has a new ${field}`, async () => {
    const { spec } = await direct.get(inNamespace("kube-system", `leases/${name}`, "/apis/coordination.k8s.io/v1"))
    const value = spec?.[field] ?? ""
    if (value === "" || value === old) throw new Mismatch(`it is “${value}”`)
    return value
  })

export const electLeaders = async (plane: ControlPlane): Promise<void> => {
  plane.launch("controllers")
  plane.launch("scheduler")
  for (const name of ["kube-controller-manager", "kube-scheduler"]) {
    await awaitLease(plane, name, "holderIdentity")
    await awaitLease(plane, name, "renewTime", await awaitLease(plane, name, "renewTime"))
  }
}

const awaitPods = ({ direct }: ControlPlane, count: number, image: string): Promise<void> =>
  eventually(`there are ${count} pods`, async () => {
    const { items } = await direct.get(inNamespace("apps", "pods"))
    const pods = items.map(({ spec }) => `${spec?.containers?.[0]?.image} on ${spec?.nodeName}`)
    expectSame(pods, Array(count).fill(`${image} on node`))
  })

const makeTemplate = (image: string): object => ({
  metadata: { labels: { app: "web" } },
  spec: {
    terminationGracePeriodSeconds: 0,
    tolerations: [{ operator: "Exists" }],
    containers: [{ name: "web", image }]
  }
})

export const deploy = async (plane: ControlPlane): Promise<void> => {
  const capacity = { pods: "100", cpu: "8", memory: "8Gi" }
  await plane.cached.send("POST", "/api/v1/nodes", { metadata: { name: "node" }, status: { capacity } })
  await plane.cached.send("POST", deployments, {
    metadata: { name: "web" },
    spec: {
      replicas: 5,
      strategy: { type: "Recreate" },
      selector: { matchLabels: { app: "web" } },
      template: makeTemplate("web:1")
    }
  })
  await awaitPods(plane, 5, "web:1")
}

export const rollOut = async (plane: ControlPlane): Promise<void> => {
  for (const spec of [{ template: makeTemplate("web:2") }, { replicas: 20 }]) {
    await plane.cached.send("PATCH", `${deployments}/web`, { spec })
  }
  await awaitPods(plane, 20, "web:2")
  expectSame((await plane.direct.get(replicaSets)).items.length, 2)
}

export const createServices = async ({ cached, direct }: ControlPlane): Promise<void> => {
  const services = inNamespace("apps", "services")
  for (const name of ["s1", "s2", "s3"]) {
    await cached.send("POST", services, {
      metadata: { name },
      spec: { selector: { app: name }, ports: [{ port: 80 }] }
    })
  }
  expectSame(new Set((await direct.get(services)).items.map(({ spec }) => spec?.clusterIP)).size, 3)
}

export const replaceControllers = async (plane: ControlPlane): Promise<void> => {
  const holder = await awaitLease(plane, "kube-controller-manager", "holderIdentity")
  await plane.kill("controllers")
  plane.launch("controllers")
  await awaitLease(plane, "kube-controller-manager", "holderIdentity", holder)
}

export const collectGarbage = async (plane: ControlPlane): Promise<void> => {
  await plane.cached.send("DELETE", `${deployments}/web`)
  await eventually("no replica set is left", async () => expectSame((await plane.direct.get(replicaSets)).items, []))
  await awaitPods(plane, 0, "web:2")
}

export const deleteNamespace = async ({ cached, direct }: ControlPlane): Promise<void> => {
  await cached.send("DELETE", "/api/v1/namespaces/series")
  await eventually("the namespace is gone", () => direct.expectStatus(404, "GET", "/api/v1/namespaces/series"))
}

/** The Job of `deploy/run`, whose node never votes. */
import { until } from "@distkv/harness"
import assert from "node:assert/strict"
import { readFile } from "node:fs/promises"
import { join } from "node:path"
import { type Cluster, type Instance, startAll } from "./Cluster.ts"
import type { ControlPlane } from "./ControlPlane.ts"
import type { Replica, Site } from "./Deployment.ts"
import { describePod, type Pod, type Secrets } from "./Kubelet.ts"
import { list } from "./Kubernetes.ts"
import { deployFolder, patienceMs, step } from "./Run.ts"

export const createJob = (
  site: Site,
  kubectl: ControlPlane["kubectl"],
  folder: "job" | "job-bucket",
  secrets: Secrets
): Promise<Replica> =>
  step("the controller creates the pod of the Job, which no Service selects", async () => {
    await kubectl("apply", "--kustomize", join(deployFolder, "run", "kubernetes", folder), "--validate=strict")
    const findPod = async (): Promise<Pod | undefined> => (await list<Pod>(kubectl, "pods", "--selector=job-name"))[0]
    const pod = await until("the Job has a pod", patienceMs, findPod, 1000)
    for (const { spec } of await list<{ spec: { selector: object } }>(kubectl, "services")) {
      assert(Object.entries(spec.selector).some(([label, value]) => pod.metadata.labels?.[label] !== value))
    }
    return describePod(site, pod, secrets)
  })

/** Begins with a cluster that has never run, and leaves its replicas running. Returns the Job's container. */
export const checkJob = async (site: Site, cluster: Cluster, job: Replica): Promise<Instance> => {
  const migration = cluster.addJob(job)
  const awaitMigration = async (number: number): Promise<void> => {
    await migration.awaitExit(patienceMs)
    assert.match(await readFile(migration.log, "utf8"), new RegExp(`^migration ${number}$`, "m"))
  }
  await step("the first migration starts before the replicas, and waits for them", async () => {
    await cluster.move()
    migration.start()
    await migration.awaitProbe(async () => assert.match(await readFile(migration.log, "utf8"), /never founds/))
    await startAll(cluster.instances)
    await awaitMigration(1)
  })
  await step("a long job does not get the vote of a replica that stops", async () => {
    const idle = "echo idle && exec sleep infinity"
    const long = cluster.addJob({ ...job, command: [...site.image.entrypoint, "sh", "-c", idle], exitCode: 143 })
    long.start()
    await long.awaitProbe(async () => assert.match(await readFile(long.log, "utf8"), /^idle$/m))
    const [stopping, staying] = cluster.instances
    assert(stopping !== undefined && staying !== undefined)
    await stopping.stop()
    const jobs = (await staying.readStatus()).members.filter(({ id }) => id.startsWith(job.sandbox.hostname))
    assert.deepEqual(new Set(jobs.map(({ standing }) => standing)), new Set(["learner"]))
    await startAll([stopping])
    await long.stop()
  })
  await step("the next migration finds the keys of the first", () => {
    migration.start()
    return awaitMigration(2)
  })
  return migration
}

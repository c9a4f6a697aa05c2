/** The service that embeds a node: a Deployment with a bucket, or a StatefulSet with volumes. */
import { readOutput, startS3Server } from "@distkv/harness"
import assert from "node:assert/strict"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { Cluster, type Instance, startAll, stopAll } from "./Cluster.ts"
import type { ControlPlane } from "./ControlPlane.ts"
import type { Site } from "./Deployment.ts"
import { buildImage } from "./Image.ts"
import { describePod } from "./Kubelet.ts"
import { createPods } from "./Kubernetes.ts"
import { deployFolder, step } from "./Run.ts"

export const checkService = async (
  given: Site,
  kubectl: ControlPlane["kubectl"],
  recipe: "bucket" | "volumes"
): Promise<void> => {
  const { context, directory, network } = given
  const build = () => buildImage(directory, join(context, "service"), "shop")
  const site = { ...given, image: await step("the steps of its Dockerfile succeed", build) }
  const { bucket, stop, variables } = await startS3Server(directory, "shop", network.hubPlace)
  const shop = { ...variables, KV_SECRET: site.secrets.secret.trim(), KV_BACKUP: `s3://${bucket}/kv` }
  const folder = join(deployFolder, "service", "kubernetes", recipe)
  const { pods, publish, reportReady } = await createPods(site, kubectl, folder, "shop")
  const replicas = pods.map((pod) => ({ ...describePod(site, pod, { shop }), exitCode: 143 }))
  const cluster = new Cluster(site, { replicas, isExposed: true, publish })
  const { instances } = cluster

  let visits = 0
  const visit = async (...visited: ReadonlyArray<Instance>): Promise<void> => {
    for (const { address } of visited) {
      const curl = ["curl", "--silent", "--show-error", "--noproxy", "*", "--max-time", "30", "--request", "POST"]
      const answer = await readOutput(["ip", "netns", "exec", network.hub, ...curl, `http://${address}:3000/visits`])
      assert.equal(answer, String(++visits))
    }
  }
  await step("three become ready, and count together", async () => {
    await cluster.move()
    await startAll(instances)
    await reportReady()
    await visit(...instances)
  })
  await step("each is replaced in turn", async () => {
    for (const instance of instances) {
      await instance.stop()
      await startAll([instance])
      await visit(instance)
    }
  })
  await step("all stop, and new ones at new addresses go on counting", async () => {
    await stopAll(instances)
    await cluster.move()
    await startAll(instances)
    await visit(...instances)
    await stopAll(instances)
  })
  await step("no log has a secret or an error", () => {
    for (const { log } of instances) {
      const text = readFileSync(log, "utf8")
      for (const secret of [shop.KV_SECRET, shop.AWS_SECRET_ACCESS_KEY]) assert(!text.includes(secret), log)
      assert.doesNotMatch(text, /\b(ERROR|FATAL)\b/)
    }
  })
  await stop()
}

/** The services that count visits: the one that embeds a node, and the one on Redis that is not edited. */
import { readOutput, startS3Server, until } from "@distkv/harness"
import assert from "node:assert/strict"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { Cluster, type Instance, startAll, stopAll } from "./Cluster.ts"
import { readCompose } from "./Compose.ts"
import type { ControlPlane } from "./ControlPlane.ts"
import type { Site } from "./Deployment.ts"
import { addStandalone, buildImage } from "./Image.ts"
import { checkJob, createJob } from "./Job.ts"
import { describePod } from "./Kubelet.ts"
import { createPods } from "./Kubernetes.ts"
import { checkMaintenance } from "./Maintenance.ts"
import { deployFolder, patienceMs, step } from "./Run.ts"
import { enter } from "./Sandbox.ts"
import { withoutZones, withZones } from "./Scheduling.ts"

/** The folders of `deploy` that have a service. */
type Folder = "service" | "run" | "run/python"

const withImage = async (site: Site, folder: Folder): Promise<Site> => {
  if (folder === "run/python") await step("the standalone folder is packed", () => addStandalone(site.context))
  const build = () => buildImage(site.directory, join(site.context, folder), "shop")
  return { ...site, image: await step("the steps of its Dockerfile succeed", build) }
}

/** The result visits each replica once, and checks that all count together. */
const makeVisitor = ({ network }: Site) => {
  let visits = 0
  return async (...visited: ReadonlyArray<Instance>): Promise<void> => {
    for (const { address } of visited) {
      const curl = ["curl", "--silent", "--show-error", "--noproxy", "*", "--max-time", "30", "--request", "POST"]
      const answer = await readOutput(["ip", "netns", "exec", network.hub, ...curl, `http://${address}:3000/visits`])
      assert.equal(answer, String(++visits))
    }
  }
}

const checkLogs = (instances: ReadonlyArray<Instance>, secrets: ReadonlyArray<string>): Promise<void> =>
  step("no log has a secret or an error", () => {
    for (const { log } of instances) {
      const text = readFileSync(log, "utf8")
      for (const secret of [...secrets, "dkv_redis_"]) assert(!text.includes(secret), log)
      assert.doesNotMatch(text, /\b(ERROR|FATAL)\b/)
    }
  })

const checkZones = ({ instances }: Cluster): Promise<unknown> =>
  step(
    "the replicas know their zones, and the quorum survives the loss of any one",
    () =>
      until("no zone is critical", patienceMs, async () => {
        assert.deepEqual((await instances[0]!.readStatus()).replica.criticalZones, [])
        return true
      }, 1000)
  )

const countThroughRestarts = async (site: Site, cluster: Cluster, reportReady?: () => Promise<void>): Promise<void> => {
  const { instances } = cluster
  const visit = makeVisitor(site)
  await step("three become ready, and count together", async () => {
    await cluster.move()
    await startAll(instances)
    await reportReady?.()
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
}

/** A Deployment with a bucket, or a StatefulSet with volumes. */
export const checkService = async (
  given: Site,
  kubectl: ControlPlane["kubectl"],
  folder: Folder,
  recipe: "bucket" | "volumes"
): Promise<void> => {
  const site = await withImage(given, folder)
  const { bucket, stop, variables } = await startS3Server(site.directory, "shop", site.network.hubPlace)
  const [secret, backup] = [site.secrets.secret.trim(), `s3://${bucket}/kv`]
  const shop = folder === "service"
    ? { ...variables, KV_SECRET: secret, KV_BACKUP: backup }
    : { DISTKV_SECRET: secret, ...recipe === "bucket" && { ...variables, DISTKV_BACKUP: backup } }
  const isRun = folder !== "service"
  // The two images of `run` share their manifests. One is tried with zones, and the other without.
  const machines = folder === "run" ? withZones : withoutZones
  const manifests = join(deployFolder, isRun ? "run" : folder, "kubernetes", recipe)
  const { pods, publish, reportReady } = await createPods(site, kubectl, manifests, "shop", machines)
  // Only the service on Redis has a listener for SIGTERM.
  const replicas = pods.map((pod) => ({ ...describePod(site, pod, { shop }), exitCode: isRun ? 0 : 143 }))
  const cluster = new Cluster(site, { replicas, isExposed: true, publish })
  const jobs: Array<Instance> = []
  if (isRun) {
    const job = await createJob(site, kubectl, recipe === "bucket" ? "job-bucket" : "job", { shop })
    jobs.push(await checkJob(site, cluster, job))
    if (machines === withZones) await checkZones(cluster)
    await stopAll(cluster.instances)
  }
  const afterMigrations = new Date()
  await countThroughRestarts(site, cluster, reportReady)
  if (isRun && recipe === "bucket") await checkMaintenance(site, kubectl, backup, shop, afterMigrations)
  await checkLogs([...cluster.instances, ...jobs], [secret, variables.AWS_SECRET_ACCESS_KEY])
  await stop()
}

export const checkRunOnCompose = async (given: Site): Promise<void> => {
  const site = await withImage(given, "run")
  const cluster = new Cluster(site, await readCompose(site, "run"))
  await countThroughRestarts(site, cluster)
  await checkLogs(cluster.instances, [site.secrets.secret.trim()])
}

/** One node, and two containers that reach it with a password. */
export const checkRedisOnCompose = async (site: Site): Promise<void> => {
  const password = crypto.randomUUID()
  writeFileSync(join(site.directory, ".env"), `REDIS_PASSWORD=${password}\n`)
  const cluster = new Cluster(site, await readCompose(site, "redis", [(await withImage(site, "run")).image]))
  const [redis, ...shops] = cluster.instances
  assert(redis?.sandbox.hostname === "redis")
  const visit = makeVisitor(site)
  const up = async (): Promise<void> => {
    await cluster.move()
    await startAll([redis])
    await startAll(shops)
    await visit(...shops)
  }
  const down = () => stopAll(shops).then(() => redis.stop())
  await step("at the first start, both containers log in, and count together", up)
  await step("a client without the password is refused", async () => {
    const ask = 'net.connect(6379, "redis").on("data", (reply) => console.log(`${reply}`)).end("GET visits\\r\\n")'
    assert.match(await readOutput(enter(shops[0]!.sandbox, ["node", "--eval", ask])), /^-NOAUTH/)
  })
  await step("all stop, and go on counting at new addresses", () => down().then(up).then(down))
  await checkLogs(cluster.instances, [password])
}

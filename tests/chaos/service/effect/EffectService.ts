/** `examples/service`, unedited, through a rolling update, a kill, no replicas and three again. */
import { drawPort, repository, startS3Server, system, until, Violation } from "@distkv/harness"
import { cpSync, readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { findChromium } from "../../access/Browser.ts"
import { withVersionsOf } from "../../client/Projects.ts"
import { atLeast, atMost, type Figure } from "../../run/Report.ts"
import { password, Replica, stallMs } from "../Replicas.ts"
import type { Recipe } from "../RunScenarios.ts"

export const effectLibraries: ReadonlyArray<string> = withVersionsOf("examples", "effect", "@effect/platform-node")

const jobMs = 12_000
/** The status with which Effect's `runMain` ends after a signal. */
const interrupted = 130
/** The time that the manual asks for between the signal and a kill. */
const graceMs = 40_000
const login = { authorization: `Basic ${btoa(`admin:${password}`)}` }

const makeReplicas = async (project: string, recipe: Recipe): Promise<ReadonlyArray<Replica>> => {
  cpSync(join(repository, "examples", "service"), join(project, "service"), { recursive: true })
  const s3 = recipe === "bucket" ? await startS3Server(join(project, "s3")) : undefined
  const peers = [await drawPort(), await drawPort(), await drawPort()].map((port) => `127.0.0.1:${port}`)
  const shared = {
    ...s3 &&
      {
        ...s3.variables,
        DISTKV_EPHEMERAL: "true",
        DISTKV_BACKUP: `s3://${s3.bucket}/kv`,
        DISTKV_TAKEOVER_AFTER: "30s"
      },
    DISTKV_PEERS: peers.join(),
    DISTKV_SECRET: crypto.randomUUID(),
    DISTKV_CLUSTER: "production",
    ADMIN_PASSWORD: password,
    HOST: "127.0.0.1",
    JOB_TIME: `${jobMs} millis`
  }
  return await Promise.all(peers.map(async (address, i) => {
    const own = { DISTKV_RAFT: address, DISTKV_DATA_DIR: join(project, `n${i}`), PORT: String(await drawPort()) }
    return new Replica(`n${i}`, project, 'import "./service/main.ts"', { ...shared, ...own })
  }))
}

const listJobs = ({ dataDir }: Replica, event: "begins" | "is done"): ReadonlyArray<string> =>
  readFileSync(`${dataDir}.log`, "utf8").match(new RegExp(`the (scan|preview) of "[^"]+"(?= ${event})`, "g")) ?? []

/** Starts and stops the replicas as a platform does, and notes what happens to their jobs. */
class Deployment {
  readonly replicas: ReadonlyArray<Replica>
  readonly links: Array<string> = []
  readonly stops: Array<{ readonly ms: number; readonly running: number; readonly cut: number }> = []
  /** A killed process may have had the result of these jobs without storing it, so they may run again. */
  readonly exposedToKill: Set<string> = new Set()
  readonly #recipe: Recipe
  /** How many jobs the earlier processes of a replica have begun and ended. */
  readonly #earlier = new Map<Replica, readonly [begun: number, done: number]>()

  constructor(replicas: ReadonlyArray<Replica>, recipe: Recipe) {
    this.replicas = replicas
    this.#recipe = recipe
  }

  /** Adds links during `steps`. A replica that stops may refuse a call, which is then not acknowledged. */
  async addLinks(steps: () => Promise<void>): Promise<void> {
    const over = new AbortController()
    const add = async ({ url }: Replica): Promise<void> => {
      for (; !over.signal.aborted; await sleep(500)) {
        const name = crypto.randomUUID()
        const request = {
          method: "PUT",
          headers: { "content-type": "application/json" },
          body: JSON.stringify({ url: name })
        }
        const answer = await fetch(`${url}/links/${name}`, request).then((reply) => reply.text()).catch(() => null)
        if (answer === request.body) this.links.push(name)
      }
    }
    await Promise.all([steps().finally(() => over.abort()), ...this.replicas.map(add)])
  }

  async awaitJobsInBothLayers(replica: Replica): Promise<void> {
    await until(`${replica.name} runs jobs of both queues`, stallMs, () => {
      replica.checkAlive()
      return new Set(this.#listRunning(replica).map((job) => job.split(" ")[1])).size === 2 || undefined
    }, 200)
  }

  async stop(replica: Replica): Promise<void> {
    const [began, running] = [Date.now(), this.#listRunning(replica).length]
    await replica.stopForUpdate(interrupted)
    this.stops.push({ ms: Date.now() - began, running, cut: this.#listRunning(replica).length })
    console.log(`${replica.name} has stopped: ${JSON.stringify(this.stops.at(-1))}`)
    this.#forget(replica)
  }

  async kill(replica: Replica): Promise<void> {
    await replica.kill()
    for (const job of listJobs(replica, "begins").slice(this.#earlier.get(replica)?.[0])) this.exposedToKill.add(job)
    this.#forget(replica)
  }

  #listRunning(replica: Replica): ReadonlyArray<string> {
    const [begun, done] = this.#earlier.get(replica) ?? [0, 0]
    const ended = new Set(listJobs(replica, "is done").slice(done))
    return listJobs(replica, "begins").slice(begun).filter((job) => !ended.has(job))
  }

  #forget(replica: Replica): void {
    this.#earlier.set(replica, [listJobs(replica, "begins").length, listJobs(replica, "is done").length])
    if (this.#recipe === "bucket") rmSync(replica.dataDir, { recursive: true })
  }
}

const readMetrics = async ({ url }: Replica): Promise<string> =>
  await (await fetch(`${url}/metrics`, { headers: login })).text()

const findLeader = (replicas: ReadonlyArray<Replica>): Promise<Replica> =>
  until("the metrics name a leader", stallMs, async () => {
    const texts = await Promise.all(replicas.map(readMetrics))
    return replicas[texts.findIndex((text) => /^distkv_raft_is_leader 1$/m.test(text))]
  }, 500)

/** Pauses and resumes a queue in Chromium, and leaves a picture in the project. */
const useDashboard = async ({ project, url }: Replica): Promise<void> => {
  if ((await fetch(`${url}/admin/jobs`)).status !== 401) throw new Violation("the dashboard needs no login")
  const program = findChromium()
  if (program === undefined) throw new Error("Chromium is missing: install it, or set DISTKV_CHROMIUM")
  const { chromium } = await import("playwright-core")
  await using browser = await chromium.launch({
    executablePath: system("which", program).trim(),
    args: ["--disable-gpu", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
  })
  const page = await browser.newPage({ httpCredentials: { username: "admin", password } })
  const errors: Array<Error> = []
  page.on("pageerror", (error) => errors.push(error)).setDefaultTimeout(stallMs)
  await page.goto(`${url}/admin/jobs`)
  const queue = page.getByRole("link", { name: "previews", exact: true }).first()
  await queue.waitFor()
  await page.screenshot({ path: join(project, "dashboard.png"), fullPage: true })
  await queue.click()
  await page.getByRole("link", { name: "scans", exact: true }).first().waitFor({ state: "detached" })
  for (const name of [/^Pause/, /^Resume/]) await page.getByRole("button", { name }).click()
  await page.getByRole("button", { name: /^Pause/ }).waitFor()
  if (errors.length > 0) throw new Violation("the dashboard's page has failed", { cause: errors[0] })
}

const audit = async ({ exposedToKill, links, replicas, stops }: Deployment): Promise<ReadonlyArray<Figure>> => {
  await until("the metrics show no unfinished job", stallMs, async () => {
    const text = await readMetrics(replicas[0]!)
    return (/^distkv_jobs_readable 1$/m.test(text) && !/^distkv_queue_\w+_jobs\{.* [1-9]/m.test(text)) || undefined
  }, 1000)
  let lost = 0
  for (const [i, name] of links.entries()) {
    const reply = await fetch(`${replicas[i % replicas.length]!.url}/links/${name}`)
    if (await reply.text() !== JSON.stringify({ url: name })) lost++
  }
  const done = new Set(replicas.flatMap((replica) => listJobs(replica, "is done")))
  const begun = replicas.flatMap((replica) => listJobs(replica, "begins")).filter((job) => !exposedToKill.has(job))
  return [
    atLeast("acknowledged writes", links.length, 100, ""),
    atMost("of those, lost", lost, 0, ""),
    atMost(
      "of those, without their last job",
      links.filter((name) => !done.has(`the preview of "${name}"`)).length,
      0,
      ""
    ),
    atLeast("jobs that ran at an orderly stop", stops.reduce((sum, { running }) => sum + running, 0), 12, ""),
    atMost("jobs that an orderly stop has cut short", stops.reduce((sum, { cut }) => sum + cut, 0), 0, ""),
    atMost("jobs that ran again without a kill", begun.length - new Set(begun).size, 0, ""),
    atMost("the longest stop", Math.max(...stops.map(({ ms }) => ms)), graceMs, "ms")
  ]
}

export const deployEffectService = async (project: string, recipe: Recipe): Promise<ReadonlyArray<Figure>> => {
  const replicas = await makeReplicas(project, recipe)
  const deployment = new Deployment(replicas, recipe)
  const forAll = (step: (replica: Replica) => Promise<void>): Promise<unknown> => Promise.all(replicas.map(step))
  await forAll((replica) => replica.start())
  await deployment.addLinks(async () => {
    await useDashboard(replicas[0]!)
    for (const replica of replicas) {
      await deployment.awaitJobsInBothLayers(replica)
      await deployment.stop(replica)
      await replica.start()
    }
    await forAll((replica) => deployment.awaitJobsInBothLayers(replica))
    const leader = await findLeader(replicas)
    await deployment.kill(leader)
    await leader.start()
    await forAll((replica) => deployment.awaitJobsInBothLayers(replica))
    await forAll((replica) => deployment.stop(replica))
  })
  await forAll((replica) => replica.start())
  return await audit(deployment)
}

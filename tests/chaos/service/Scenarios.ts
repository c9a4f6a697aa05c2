/** The jobs of the README's program, through rolling updates, a kill, and crashes that a job causes. */
import { readOutput, until, Violation } from "@distkv/harness"
import { join } from "node:path"
import { atLeast, atMost, type Figure } from "../run/Report.ts"
import { histories, lastRelease } from "../upgrades/Releases.ts"
import { withContainers } from "./Cgroups.ts"
import { deployEffectService, effectLibraries } from "./effect/EffectService.ts"
import { crashUnderFrameworks } from "./frameworks/RailsAndCelery.ts"
import { edit, makeReadmeProgram } from "./Programs.ts"
import { handOverWithWrongClock } from "./RedisClocks.ts"
import { crashOwners } from "./RedisCrashes.ts"
import { consumeThroughKills } from "./RedisGroups.ts"
import { moreLibraries, waitOutOutages } from "./RedisLibraries.ts"
import { fillOneNode, fillThreeReplicas } from "./RedisMemory.ts"
import { bullmqInStorm, moveFromRedis, scaleToZero, updateWithClients } from "./RedisScenarios.ts"
import { exhaustOneNode, fillOwners, stallOwners } from "./RedisSickOwner.ts"
import { growLargeValues, upgradeFullStore } from "./RedisSizes.ts"
import { rollBackFromBucket, upgradeAndRollBack } from "./RedisUpgrade.ts"
import { type Replica, stallMs, startReplicas } from "./Replicas.ts"
import { fatalLosses, isCrash, readRuns, type Run } from "./Runs.ts"
import { followRecipe, killService, nest, nestLibraries, sidekiq } from "./RunScenarios.ts"
import { compareHangs, runJobs, runJobsThroughRollback } from "./voters/VoterScenarios.ts"

export interface Scenario {
  readonly description: string
  /** It runs BullMQ instead of the README's program, and takes `--jobs`. */
  readonly usesRedis?: boolean
  /** Further packages of `tests/toolchains/projects/redis` that its program imports, or others with a version. */
  readonly libraries?: ReadonlyArray<string>
  /** `releases` is a folder with the tarballs of releases. */
  readonly play: (project: string, jobs?: number, releases?: string) => Promise<ReadonlyArray<Figure>>
}

/** The default of `shutdownTimeout`, and the time that Kubernetes gives a process after SIGTERM. */
const shutdownMs = 20_000
const graceMs = 30_000
/** How long a worker waits for an aborted handler, before it returns the job to its queue. */
const abortMs = 2000

/** The queue of the replicas. The program has no route to read it, so that takes the installed command. */
class Mails {
  readonly #replicas: ReadonlyArray<Replica>
  readonly #project: string
  readonly #added: Array<string> = []

  constructor(replicas: ReadonlyArray<Replica>) {
    this.#replicas = replicas
    this.#project = replicas[0]!.project
  }

  /** Returns the job's name. A request is never repeated, because that could add the job twice. */
  async add(kind: number | "crash", replica: Replica = this.#replicas[0]!): Promise<string> {
    const job = `${kind}-${this.#added.length}`
    this.#added.push(job)
    const body = JSON.stringify({ to: `${job}@example.com` })
    const headers = { "content-type": "application/json", connection: "close" }
    const response = await fetch(`${replica.url}/mails`, { method: "POST", headers, body })
    const text = await response.text()
    if (!response.ok) throw new Violation(`${replica.name} does not add ${job}: ${text}`)
    return job
  }

  awaitRuns<A>(what: string, find: (runs: ReadonlyArray<Run>) => A | undefined): Promise<A> {
    return until(what, stallMs, () => {
      for (const replica of this.#replicas) replica.checkAlive()
      return find(readRuns(this.#project))
    }, 100)
  }

  /** Waits until the queue is empty. Only a job that crashes may have failed, and all others must have ended. */
  async drain(): Promise<ReadonlyArray<Run>> {
    const program = join(this.#project, "node_modules", ".bin", "distkv")
    const listed = await until("an empty queue", 2 * stallMs, async () => {
      for (const replica of this.#replicas) replica.checkAlive()
      const text = await readOutput([
        process.execPath,
        program,
        "list",
        "queue/",
        "--data-dir",
        this.#replicas[0]!.dataDir
      ])
      return text.includes("queue/mails/ready/") ? undefined : text
    }, 3000)
    const failed = listed.split("\n").filter((line) => line.includes("/settled/failed/"))
    const sound = failed.find((line) => !line.includes("crash-"))
    if (sound !== undefined) throw new Violation(`a sound job has failed: ${sound}`)
    const runs = readRuns(this.#project)
    const lost = this.#added.filter((name) =>
      !runs.some(({ end, job }) => job === name && end !== null) && !failed.some((line) => line.includes(name))
    )
    if (lost.length > 0) throw new Violation(`neither completed nor failed: ${lost.join(", ")}`)
    return runs
  }
}

const countRepeats = (runs: ReadonlyArray<Run>): number => runs.length - new Set(runs.map(({ job }) => job)).size

/** Each update begins at the replica that has just started a job of this length. */
const jobsAtUpdates = [4000, 19_000, 1000, 25_000, 8000, 2000, 12_000, 6000, 60_000, 3000]

const updateInTurn = async (project: string): Promise<ReadonlyArray<Figure>> => {
  const replicas = await startReplicas(project, makeReadmeProgram())
  const mails = new Mails(replicas)
  const stops = new Map<number, { readonly at: number; readonly ms: number }>()
  for (const [update, ms] of jobsAtUpdates.entries()) {
    const name = await mails.add(ms)
    const { pid } = await mails.awaitRuns(`${name} starts`, (runs) => runs.find(({ job }) => job === name))
    const first = replicas.findIndex(({ child }) => child?.pid === pid)
    for (const replica of [...replicas.slice(first), ...replicas.slice(0, first)]) {
      for (const short of [100, 500, 1500]) await mails.add(short, replica)
      const [stopped, at] = [replica.child!.pid!, Date.now()]
      await replica.stopForUpdate("SIGTERM")
      stops.set(stopped, { at, ms: Date.now() - at })
      await replica.start()
    }
    console.log(`update ${update + 1} of ${jobsAtUpdates.length}: ${readRuns(project).length} runs`)
  }
  const runs = await mails.drain()
  const short = runs.filter(({ job }) => Number.parseInt(job) < shutdownMs)
  const measureEnd = ({ end, pid }: Run): number => (end ?? 0) - (stops.get(pid)?.at ?? Infinity)
  // A run was given up if it outlasted the shutdown, and its job had begun again before its handler returned.
  const wasGivenUp = (run: Run): boolean =>
    measureEnd(run) >= shutdownMs + abortMs &&
    runs.some(({ job, start }) => job === run.job && start > run.start && start <= (run.end ?? 0))
  const finished = runs.filter((run) => run.end !== null && !wasGivenUp(run))
  return [
    atMost("repeated runs of jobs below 20 s", countRepeats(short), 0, ""),
    atMost("repeated runs of finished jobs", countRepeats(finished), 0, ""),
    atLeast("runs that an update cut short", runs.filter(({ end }) => end === null).length, 2, ""),
    atLeast("latest end of a job after SIGTERM", Math.max(...finished.map(measureEnd)), 15_000, "ms"),
    atMost("longest stop", Math.max(...[...stops.values()].map(({ ms }) => ms)), graceMs, "ms")
  ]
}

const killWithLongJobs = async (project: string): Promise<ReadonlyArray<Figure>> => {
  const count = 100
  const makeSource = (concurrency: number): string =>
    edit(makeReadmeProgram(concurrency), "await open({", "$& http: { port: Number(process.env.DASHBOARD_PORT) },")
  const startWorker = async (replica: Replica, concurrency: number): Promise<void> => {
    await replica.stopForUpdate("SIGTERM")
    replica.source = makeSource(concurrency)
    await replica.start()
  }
  // The survivors get their workers only when the victim has all jobs, and each has room for half of them.
  const replicas = await startReplicas(project, edit(makeSource(1), /^mails\.work.*/m, ""))
  const [victim, survivors] = [replicas[2]!, replicas.slice(0, 2)]
  const mails = new Mails(replicas)
  await startWorker(victim, count)
  await Promise.all(Array.from({ length: count }, () => mails.add(60_000)))
  await mails.awaitRuns("all jobs start", (runs) => runs[count - 1])
  for (const survivor of survivors) await startWorker(survivor, count / 2)

  const { connect } = await import("distkv/promises")
  await using kv = await connect({ endpoints: survivors.map(({ storeUrl }) => storeUrl), logLevel: "error" })
  await victim.kill()
  const killedAt = Date.now()
  const claims = await kv.list({ prefix: "queue/mails/claim/", limit: count, timeout: "60s" })
  const since = { sinceRevision: claims.revision + 1, signal: AbortSignal.timeout(stallMs) }
  for await (const { type } of kv.watch({ prefix: "queue/mails/claim/" }, since)) if (type === "Changes") break
  const endedAt = Date.now()
  const last = await mails.awaitRuns("all jobs start again", (runs) => runs[2 * count - 1])
  return [
    atLeast("claims at the kill", claims.entries.length, count, ""),
    atMost("from the kill to the lease's end", endedAt - killedAt, 45_000, "ms"),
    atMost("from there to the last restart", last.start - endedAt, 5000, "ms"),
    atMost("repeated runs", countRepeats(await mails.drain()), count, "")
  ]
}

const crashAmongNeighbours = async (project: string): Promise<ReadonlyArray<Figure>> => {
  const replicas = await startReplicas(project, makeReadmeProgram(8))
  const mails = new Mails(replicas)
  // At first all 24 slots are taken, so that the job has neighbours wherever it runs, and no request meets a crash.
  const durations = Array.from({ length: 24 }, (_, n) => 5000 + 1000 * n)
  await Promise.all(durations.map((ms) => mails.add(ms)))
  await mails.add("crash")
  for (let crashes = 0; crashes < fatalLosses; crashes++) {
    const { pid } = await mails.awaitRuns("the next crash", (runs) => runs.filter(isCrash)[crashes])
    await mails.awaitRuns("its restart", () => replicas.every(({ child }) => child?.pid !== pid) || undefined)
    for (const replica of replicas) await replica.awaitServing()
    // These still run when the lease has ended, and the job comes back.
    for (let n = 0; n < 12 && crashes < fatalLosses - 1; n++) await mails.add(35_000, replicas[n % replicas.length])
  }
  const runs = await mails.drain()
  return [
    atMost("crashes", runs.filter(isCrash).length, fatalLosses, ""),
    atLeast(
      "runs of neighbours that they cut short",
      runs.filter((run) => !isCrash(run) && run.end === null).length,
      1,
      ""
    )
  ]
}

export const scenarios: ReadonlyMap<string, Scenario> = new Map<string, Scenario>([
  ["updates", { description: "ten rolling updates fail no job, and repeat none below 20 s", play: updateInTurn }],
  ["kill", {
    description: "after kill -9, 100 long jobs restart within 5 s of their lease's end",
    play: killWithLongJobs
  }],
  ["crash", {
    description: "a job that crashes its process fails, and its neighbours complete",
    play: crashAmongNeighbours
  }],
  ["redis-storm", {
    description: "BullMQ loses none of 50,000 jobs in 20 kills and 10 partitions",
    usesRedis: true,
    play: bullmqInStorm
  }],
  ["redis-crashes", {
    description: "clients that never retry notice nothing of 50 kills and 20 outages (a kill for each 20 jobs)",
    usesRedis: true,
    play: crashOwners
  }],
  ["redis-groups", {
    description: "a consumer group loses none of 20,000 entries in ten kills, and repeats only a killed consumer's",
    play: consumeThroughKills
  }],
  ["redis-clocks", {
    description: "a clock that is an hour ahead or behind changes no TTL in ten hand-overs",
    play: handOverWithWrongClock
  }],
  ["redis-updates", {
    description: "node-redis and ioredis notice nothing of ten rolling updates",
    usesRedis: true,
    play: updateWithClients
  }],
  ["redis-libraries", {
    description: "six libraries wait out cuts of 12 s, and starts before the quorum exists",
    libraries: moreLibraries,
    play: waitOutOutages
  }],
  ["redis-upgrade", {
    description: `Redis' clients work through an upgrade from ${lastRelease}, a rollback, and kills of the owner`,
    play: (project, _, releases) => upgradeAndRollBack(project, histories.finished, releases)
  }],
  ["redis-upgrade-unfinished", {
    description: "the same in a cluster whose last upgrade was never finished",
    play: (project, _, releases) => upgradeAndRollBack(project, histories.unfinished, releases)
  }],
  ["run-jobs-rollback", {
    description: `jobs with voter: false get no vote from ${lastRelease}, nor during an upgrade and a rollback`,
    play: (project, _, releases) => runJobsThroughRollback(project, releases)
  }],
  ["run-hang", {
    description: `with a bucket, a service that hangs at a stop of all costs no more than with ${lastRelease}`,
    play: (project, _, releases) => compareHangs(project, releases)
  }],
  ["run-rails-celery", {
    description: "Debian's Rails and Celery outlast kills and freezes",
    play: crashUnderFrameworks
  }],
  ...[{}, { heapMiB: 256 }, { heapMiB: 4096 }].flatMap((heap): ReadonlyArray<[string, Scenario]> => {
    const suffix = heap.heapMiB === undefined ? "" : `-${heap.heapMiB}`
    const option = heap.heapMiB === undefined ? "" : `, with --max-old-space-size=${heap.heapMiB}`
    return [
      ...[512, 1024].map((containerMiB): [string, Scenario] => [`redis-in-${containerMiB}${suffix}`, {
        description: `pages, sessions and kept jobs fill a node in ${containerMiB} MiB${option}`,
        play: fillOneNode({ containerMiB, ...heap })
      }]),
      [`redis-in-three${suffix}`, {
        description: `three full replicas in 512 MiB replace their owner${option}`,
        play: fillThreeReplicas({ containerMiB: 512, ...heap })
      }]
    ]
  }),
  ["redis-in-three-bucket", {
    description: "the same with a thread, and with a folder as their bucket",
    play: fillThreeReplicas({ containerMiB: 512 }, true)
  }],
  ["redis-stalled-owner", { description: "the owner's disk stalls, and the others go on", play: stallOwners }],
  ["redis-full-owner", { description: "the owner's container fills, and then all do", play: fillOwners }],
  ["redis-exhausted", { description: "a node runs out of memory and of file descriptors", play: exhaustOneNode }],
  ["redis-large", {
    description: "two million members, and 2 GiB of keys, take time and memory in proportion",
    play: growLargeValues
  }],
  ["redis-full-upgrade", {
    description: `a store that ${lastRelease} has filled loses no key in an upgrade or a rollback`,
    play: (project, _, releases) => withContainers(() => upgradeFullStore(project, releases))
  }],
  ["redis-bucket", {
    description: "Redis' keys come back from a bucket after scaling to zero",
    usesRedis: true,
    play: (project, jobs) => scaleToZero(project, jobs)
  }],
  ["redis-bucket-rollback", {
    description: `the same through an upgrade from ${lastRelease}, a rollback, and a second upgrade`,
    play: (project, _, releases) => rollBackFromBucket(project, releases)
  }],
  ["redis-copy", {
    description: "BullMQ's jobs complete after they were copied from Redis, and back",
    usesRedis: true,
    play: moveFromRedis
  }],
  ...(["volumes", "bucket"] as const).flatMap((recipe): ReadonlyArray<[string, Scenario]> => [
    [`effect-${recipe}`, {
      description: "examples/service is updated, killed and scaled to zero during jobs of 12 s",
      libraries: effectLibraries,
      play: (project) => deployEffectService(project, recipe)
    }],
    [`run-nest-${recipe}`, {
      description: "NestJS below distkv run and npm is updated and scaled, and repeats no job",
      libraries: nestLibraries,
      play: followRecipe(nest, recipe)
    }],
    [`run-sidekiq-${recipe}`, { description: "the same with Debian's Sidekiq", play: followRecipe(sidekiq, recipe) }],
    [`run-jobs-${recipe}`, {
      description: "jobs with voter: false run through a rolling update and two stops of all",
      play: (project) => runJobs(project, recipe)
    }],
    [`run-kills-${recipe}`, {
      description: "that NestJS is killed ten times, and the other replicas notice nothing",
      libraries: nestLibraries,
      play: killService(recipe)
    }]
  ])
])

/** Services that know nothing of distkv, under the installed `distkv run`, through both recipes and through kills. */
import { type Command, until, useDebian, Violation } from "@distkv/harness"
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { pathToFileURL } from "node:url"
import { atLeast, atMost, type Figure } from "../run/Report.ts"
import { StrictClient } from "./RedisClient.ts"
import { Service } from "./RedisScenarios.ts"
import { stallMs } from "./Replicas.ts"

export type Recipe = "volumes" | "bucket"

export interface Program {
  /** Prepares the project, and returns the command below `distkv run`. */
  readonly prepare: (project: string) => Promise<Command>
  /** Its status after SIGTERM. */
  readonly status: number
}

export const nestLibraries: ReadonlyArray<string> = [
  ...["@nestjs/bullmq", "@nestjs/common", "@nestjs/core", "reflect-metadata", "rxjs"],
  ...["@nestjs/platform-express@11.2.14", "@nestjs/terminus@11.1.1"]
]

export const nest: Program = {
  prepare: async (project) => {
    const file = join(project, "package.json")
    const manifest: object = JSON.parse(readFileSync(file, "utf8"))
    writeFileSync(file, JSON.stringify({ ...manifest, scripts: { start: "node nest.mjs" } }))
    return ["npm", "--no-update-notifier", "start"]
  },
  status: 143
}

export const sidekiq: Program = {
  prepare: async () => [
    ...await useDebian("sidekiq", ["ruby", "ruby-sidekiq"]),
    ...["ruby", "-S", "sidekiq", "--concurrency", "20", "--require", "./sidekiq.rb"]
  ],
  status: 0
}

const all = [0, 1, 2]
const jobEveryMs = 700

const startService = async (project: string, program: Program, recipe: Recipe): Promise<Service> => {
  mkdirSync(join(project, "bucket"))
  writeFileSync(join(project, "jobs.log"), "")
  const { href } = pathToFileURL(join(project, "bucket"))
  const bucket = `DISTKV_EPHEMERAL=true\nDISTKV_TAKEOVER_AFTER=30s\nDISTKV_BACKUP=${href}\n`
  writeFileSync(join(project, ".env"), recipe === "bucket" ? bucket : "")
  const distkv = join(project, "node_modules", ".bin", "distkv")
  return await Service.start(project, {}, 0, [process.execPath, distkv, "run", "--", ...await program.prepare(project)])
}

/** Calls the replicas that serve, as through a load balancer. No call may fail. */
class Traffic {
  readonly written: Array<string> = []
  readonly jobs: Array<string> = []
  readonly #service: Service
  /** The calls in progress of each replica that gets calls. */
  readonly #serving = new Map<number, Set<Promise<unknown>>>()
  #isOver = false

  constructor(service: Service) {
    this.#service = service
    this.admit(...all)
  }

  admit(...indexes: ReadonlyArray<number>): void {
    for (const i of indexes) this.#serving.set(i, new Set())
  }

  async withdraw(i: number): Promise<void> {
    const calls = [...this.#serving.get(i)!]
    this.#serving.delete(i)
    await Promise.all(calls)
  }

  /** Sends calls during `steps`. */
  async accompany(steps: () => Promise<void>, addsJobs: boolean): Promise<void> {
    await Promise.all([
      steps().finally(() => this.#isOver = true),
      ...all.map((i) => this.#repeat(i, "writes", this.written, 50)),
      ...addsJobs ? all.map((i) => this.#repeat(i, "jobs", this.jobs, all.length * jobEveryMs)) : []
    ])
  }

  async #repeat(i: number, route: string, acknowledged: Array<string>, pauseMs: number): Promise<void> {
    const { name, url } = this.#service.replicas[i]!
    for (; !this.#isOver; await sleep(pauseMs)) {
      const calls = this.#serving.get(i)
      if (calls === undefined) continue
      const id = `id-${crypto.randomUUID()}`
      const call = fetch(`${url}/${route}/${id}`, { method: "POST", signal: AbortSignal.timeout(stallMs) })
        .then(async (response) =>
          response.ok ? await response.text() : Promise.reject(new Error(await response.text()))
        )
        .catch((cause: unknown) => Promise.reject(new Violation(`a call of ${name} has failed`, { cause })))
      calls.add(call)
      await call
      calls.delete(call)
      acknowledged.push(id)
    }
  }

  async auditWrites(): Promise<ReadonlyArray<Figure>> {
    const stored = new Set(await this.#service.clients[0]!.smembers("written"))
    return [
      atLeast("acknowledged writes", this.written.length, 100, ""),
      atMost("of those, lost", this.written.filter((id) => !stored.has(id)).length, 0, "")
    ]
  }
}

/** The ids of the jobs that have started or ended, on one replica or on any. */
const readJobs = (project: string, event: "start" | "end", port?: string): ReadonlyArray<string> =>
  readFileSync(join(project, "jobs.log"), "utf8").split("\n").map((line) => line.split(" "))
    .filter(([kind, , where]) => kind === event && (port ?? where) === where).map(([, id]) => id!)

const countErrors = ({ replicas }: Service): Figure => {
  const lines = replicas.flatMap(({ dataDir }) =>
    readFileSync(`${dataDir}.log`, "utf8").match(/^.*\bERROR\b.*$/gm) ?? []
  )
  for (const line of lines) console.log(line)
  return atMost("errors in the logs", lines.length, 0, "")
}

/** Each replica has jobs of 10 s in progress when it is stopped. With the bucket, it returns without its directory. */
export const followRecipe =
  (program: Program, recipe: Recipe) => async (project: string): Promise<ReadonlyArray<Figure>> => {
    const service = await startService(project, program, recipe)
    const traffic = new Traffic(service)
    const countRunning = (i: number): number => {
      const { port } = new URL(service.replicas[i]!.url)
      return readJobs(project, "start", port).length - readJobs(project, "end", port).length
    }
    let drained = 0
    const stop = async (...indexes: ReadonlyArray<number>): Promise<void> => {
      await until("jobs run", stallMs, () => indexes.every((i) => countRunning(i) > 0) || undefined, 100)
      await Promise.all(indexes.map((i) => traffic.withdraw(i)))
      await Promise.all(indexes.map(async (i) => {
        drained += countRunning(i)
        await service.replicas[i]!.stopForUpdate(program.status)
        if (recipe === "bucket") rmSync(service.replicas[i]!.dataDir, { recursive: true })
      }))
    }
    const launch = (...indexes: ReadonlyArray<number>) =>
      service.launch(...indexes).then(() => traffic.admit(...indexes))
    const steps = {
      "a rolling update": async () => {
        for (const i of all) await stop(i).then(() => launch(i))
      },
      "one replica": async () => {
        for (const i of [2, 1]) await stop(i)
        const before = traffic.jobs.length
        await until("it takes jobs", stallMs, () => traffic.jobs.length > before + 1 || undefined)
      },
      "none, and three again": () => stop(0).then(() => launch(...all)),
      "none at once, and three again": () => stop(...all).then(() => launch(...all))
    }
    await traffic.accompany(async () => {
      for (const [name, step] of Object.entries(steps)) await step().then(() => console.log(name))
    }, true)
    await until("all acknowledged jobs are done", stallMs, async () => {
      const done = new Set(await service.clients[0]!.smembers("done"))
      return traffic.jobs.every((id) => done.has(id)) || undefined
    }, 500)
    // BullMQ would repeat a job whose completion was not stored, but only half a minute later.
    await until(
      "no job is left",
      stallMs,
      async () => await service.clients[0]!.llen("bull:mails:active") === 0 || undefined
    )
    const started = readJobs(project, "start")
    const figures = [
      ...await traffic.auditWrites(),
      atLeast("acknowledged jobs, all done", traffic.jobs.length, 9, ""),
      atLeast("jobs in progress at a stop signal", drained, 9, ""),
      atMost("jobs that ran twice", started.length - new Set(started).size, 0, ""),
      countErrors(service)
    ]
    await Promise.all(service.replicas.map((replica) => replica.stopForUpdate(program.status)))
    return figures
  }

/** Two of three kills hit the service whose node owns Redis' keys. The clients of the others never retry. */
export const killService = (recipe: Recipe) => async (project: string): Promise<ReadonlyArray<Figure>> => {
  const service = await startService(project, nest, recipe)
  const traffic = new Traffic(service)
  const problems: Array<string> = []
  let [orderly, counted] = [0, 0]
  const killOne = async (victim: number): Promise<void> => {
    const replica = service.replicas[victim]!
    let isOver = false
    const count = async (url: string): Promise<void> => {
      const [client, key] = [new StrictClient(url, url, (problem) => problems.push(problem)), crypto.randomUUID()]
      for (let n = 1; !isOver; n++, counted++) await client.check([["INCR", key], n]).then(() => sleep(5))
      client.close()
    }
    const replace = async (): Promise<void> => {
      await traffic.withdraw(victim)
      const pid = Number(await (await fetch(`${replica.url}/pid`)).text())
      await replica.stopBy(() => process.kill(pid, "SIGKILL"), 137)
      // A node removes this file when it closes. The status above is known only once the close is over.
      if (!existsSync(join(replica.dataDir, "operator.socket"))) orderly++
      if (recipe === "bucket") rmSync(replica.dataDir, { recursive: true })
      await service.launch(victim)
      traffic.admit(victim)
    }
    await Promise.all([
      replace().finally(() => isOver = true),
      ...service.urls.filter((_, i) => i !== victim).map(count)
    ])
  }
  await traffic.accompany(async () => {
    for (let kill = 1; kill <= 10; kill++) {
      await killOne((await service.findOwner() + Number(kill % 3 === 0)) % all.length)
      if (problems.length > 0) throw new Violation(problems.join("\n"))
      console.log(`kill ${kill} of 10`)
    }
  }, false)
  const figures = [
    atLeast("nodes that closed in order", orderly, 10, ""),
    atLeast("exact replies on the other replicas", counted, 100, ""),
    ...await traffic.auditWrites(),
    countErrors(service)
  ]
  await Promise.all(service.replicas.map((replica) => replica.stopForUpdate(nest.status)))
  return figures
}

/** Redis' libraries with their default options, through cuts, and through starts before the quorum exists. */
import { drawPort, until, Violation } from "@distkv/harness"
import { once } from "node:events"
import { rmSync } from "node:fs"
import { connect } from "node:net"
import { setTimeout as sleep } from "node:timers/promises"
import { atLeast, atMost, type Figure, info } from "../run/Report.ts"
import { Service } from "./RedisScenarios.ts"
import { Replica, stallMs } from "./Replicas.ts"

/** What `programs/libraries.mjs` tells of itself. The records are by library, and times are by the wall clock. */
interface Report {
  /** When it last counted, or ended a job. */
  readonly progress: Readonly<Record<string, number>>
  readonly added: Readonly<Record<string, number>>
  /** The handlers that have waited since `/hold`. */
  readonly held: Readonly<Record<string, number>>
  /** How many of them have ended. */
  readonly released: number
  /** When the latest broadcast of each replica was sent. */
  readonly heard: Readonly<Record<string, Readonly<Record<string, number>>>>
  readonly errors: number
  /** A subscriber is closed if the others have gone on without its replica. Only node-redis reports that. */
  readonly closedSubscribers: number
  /** The loops that still send commands. */
  readonly loops: number
}

/** What the program needs beyond the libraries of all scenarios. */
export const moreLibraries = ["@socket.io/redis-adapter", "bull", "bullmq5", "socket.io", "socket.io-client"]

const outageMs = 12_000
const all = [0, 1, 2]
const queues = ["bull", "bullmq5", "bullmq6"]
const counters = ["ioredis", "node-redis"]
const adapters = counters.map((client) => `socket.io-${client}`)
/** The program's `concurrency`. */
const handlersPerQueue = 4

const libraries = 'await import("./libraries.mjs")\n'
const sources = {
  "distkv/register": `await import("distkv/register")\n${libraries}`,
  // The command does not serve the port that tells of a start.
  "distkv start": `import { createServer } from "node:http"
createServer((_, response) => response.end()).listen(Number(process.env.PORT), "127.0.0.1")
process.argv.push("start")
await import("./node_modules/.bin/distkv")
`
}

const sum = (numbers: ReadonlyArray<number>): number => numbers.reduce((a, b) => a + b, 0)

const awaitPort = (address: string): Promise<boolean> =>
  until(`${address} accepts connections`, stallMs, async () => {
    const socket = connect(Number(address.split(":").at(-1)), "127.0.0.1")
    await once(socket, "connect").finally(() => socket.destroy())
    return true
  }, 200)

class Libraries {
  readonly #counts = { added: 0, failed: 0, completed: 0, endedInCuts: 0, errors: 0 }
  /** For each program, the cuts of its replica since its start. Each may close its subscriber once. */
  readonly #cuts = all.map(() => 0)
  readonly #service: Service
  /** The processes with the libraries. Under `distkv/register`, they are the replicas themselves. */
  readonly #programs: ReadonlyArray<Replica>
  readonly #processes: ReadonlySet<Replica>

  constructor(service: Service, programs: ReadonlyArray<Replica>) {
    this.#service = service
    this.#programs = programs
    this.#processes = new Set([...programs, ...service.replicas])
  }

  /** Under `distkv/register`, the first program does not run until there is a quorum. */
  async startOneEarly(): Promise<void> {
    const service = this.#service
    const launch = async (i: number): Promise<void> => {
      await service.launch(i)
      if (this.#programs === service.replicas) return
      await awaitPort(service.urls[i]!)
      await this.#programs[i]!.start()
    }
    const first = launch(0)
    const launchOthers = async (): Promise<void> => {
      await (this.#programs === service.replicas ? awaitPort(service.network.raftAddress(0)) : first)
      await sleep(outageMs)
      this.#checkAlive()
      await Promise.all([launch(1), launch(2)])
    }
    await Promise.all([first, launchOthers()])
    await this.#awaitWork()
  }

  /** All handlers of all replicas are running when the cut begins, and end during it. */
  async cut(isOwner: boolean): Promise<void> {
    const { network } = this.#service
    await this.#ask("/hold")
    await this.#await(
      "all handlers are running",
      ({ held }) => queues.filter((name) => held[name] !== handlersPerQueue)
    )
    const victim = (await this.#service.findOwner() + Number(!isOwner)) % all.length
    for (const other of all.filter((i) => i !== victim)) {
      network.silence(victim, other)
      network.silence(other, victim)
    }
    this.#cuts[victim]!++
    const began = Date.now()
    await Promise.all([this.#ask("/release"), sleep(outageMs)])
    const { progress, released } = (await this.#ask())[victim]!
    network.heal()
    if (counters.some((name) => progress[name]! > began + outageMs / 2)) {
      throw new Violation(`n${victim} has counted although it was cut off`)
    }
    this.#counts.endedInCuts += released
    await this.#awaitWork()
  }

  /** Lets the queues run empty, counts and deletes their jobs, and kills all processes. */
  async finish(): Promise<void> {
    await this.#ask("/stop")
    const reports = await this.#await("all calls are answered", ({ loops }) => loops > 0 ? [`${loops} loops`] : [])
    const [client] = this.#service.clients
    for (const name of queues) {
      const added = sum(reports.map((report) => report.added[name]!))
      const [completed, failed] = await until(`the ${added} jobs of ${name} end`, stallMs, async () => {
        this.#checkAlive()
        const ended = await Promise.all(["completed", "failed"].map((state) => client!.zcard(`bull:${name}:${state}`)))
        return sum(ended) >= added ? ended : undefined
      }, 200)
      console.log(`  ${name}: ${added} jobs added, ${completed} completed, ${failed} failed`)
      this.#counts.added += added
      this.#counts.completed += completed!
      this.#counts.failed += failed!
    }
    for (const [i, { closedSubscribers, errors }] of reports.entries()) {
      this.#counts.errors += errors + Math.max(0, closedSubscribers - this.#cuts[i]!)
    }
    this.#cuts.fill(0)
    await client!.flushall()
    this.#checkAlive()
    await Promise.all([...this.#processes].map((one) => one.kill()))
  }

  judge(launcher: string): ReadonlyArray<Figure> {
    const { added, completed, endedInCuts, errors, failed } = this.#counts
    return [
      info(`${launcher}: jobs`, added, ""),
      atMost(`${launcher}: stored as failed`, failed, 0, ""),
      atMost(`${launcher}: added twice`, completed + failed - added, 0, ""),
      atLeast(`${launcher}: ended while cut off`, endedInCuts, 2 * queues.length * handlersPerQueue, ""),
      atMost(`${launcher}: error events, except of subscribers that were cut off`, errors, 0, "")
    ]
  }

  /** On every replica, each library works from now on, and the broadcasts of all replicas arrive. */
  async #awaitWork(): Promise<void> {
    const since = Date.now()
    await this.#await("all libraries work", ({ heard, progress }) => [
      ...[...counters, ...queues].filter((name) => !(progress[name]! > since)),
      ...adapters.filter((name) => Object.values(heard[name] ?? {}).filter((at) => at > since).length < all.length)
    ])
    console.log(`  all libraries work after ${Date.now() - since} ms`)
  }

  #await(condition: string, findMissing: (report: Report) => ReadonlyArray<string>): Promise<ReadonlyArray<Report>> {
    return until(condition, stallMs, async () => {
      const reports = await this.#ask()
      const missing = reports.flatMap((report, i) => findMissing(report).map((name) => `${name} of n${i}`))
      if (missing.length > 0) throw new Error(`still waiting for ${missing.join(", ")}`)
      return reports
    }, 200)
  }

  #ask(path: string = "/"): Promise<ReadonlyArray<Report>> {
    return Promise.all(this.#programs.map(({ name, url }) =>
      until(`${name} reports`, stallMs, async () => {
        this.#checkAlive()
        return await (await fetch(url + path, { signal: AbortSignal.timeout(stallMs) })).json() as Report
      }, 200)
    ))
  }

  #checkAlive(): void {
    for (const one of this.#processes) one.checkAlive()
  }
}

/** Each launcher founds a cluster with one early replica, meets both cuts, and restarts with one early replica. */
export const waitOutOutages = async (project: string): Promise<ReadonlyArray<Figure>> => {
  const service = await Service.start(project)
  await Promise.all(service.replicas.map((replica) => replica.kill()))
  const beside = await Promise.all(
    service.urls.map(async (REDIS_URL, i) =>
      new Replica(`beside-n${i}`, project, libraries, { REDIS_URL, PORT: String(await drawPort()) })
    )
  )
  const figures: Array<Figure> = []
  for (const [launcher, source] of Object.entries(sources)) {
    for (const replica of service.replicas) {
      rmSync(replica.dataDir, { recursive: true })
      replica.source = source
    }
    const trial = new Libraries(service, source.includes(libraries) ? service.replicas : beside)
    console.log(`${launcher}: n0 starts first, in an empty directory`)
    await trial.startOneEarly()
    for (const isOwner of [true, false]) {
      console.log(`${launcher}: ${isOwner ? "the owner" : "another replica"} is cut off`)
      await trial.cut(isOwner)
    }
    await trial.finish()
    console.log(`${launcher}: n0 restarts first`)
    await trial.startOneEarly()
    await trial.finish()
    figures.push(...trial.judge(launcher))
  }
  return figures
}

/** Workers of `node:cluster` count in one shared directory, while its owner is killed again and again. */
import { atExit, describeError, end, isAlive, pidOf, until, Violation } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import { open } from "distkv/promises"
import type { ChildProcess } from "node:child_process"
import cluster from "node:cluster"
import { appendFileSync, closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { limitProblems } from "../audit/Problems.ts"
import { bundleService } from "../replicas/Bundle.ts"
import { auditJournal, type Event, readJournal } from "./Journal.ts"

export interface Plan {
  readonly directory: string
  readonly workers: number
  readonly kills: number
  readonly seed: number
}

export interface Outcome {
  readonly kills: number
  readonly counted: number
  /** From each kill of a serving owner until its successor has a socket. */
  readonly takeoversMs: ReadonlyArray<number>
  readonly problems: ReadonlyArray<string>
}

const limitMs = 60_000

class Trial {
  readonly problems = new Set<string>()
  readonly takeoversMs: Array<number> = []
  kills = 0
  readonly #directory: string
  readonly #dataDir: string
  readonly #journal: string
  readonly #workers = new Set<ChildProcess>()

  constructor(directory: string, program: string) {
    this.#directory = directory
    this.#dataDir = join(directory, "data")
    this.#journal = join(directory, "journal")
    writeFileSync(this.#journal, "")
    mkdirSync(join(directory, "tmp"))
    cluster.setupPrimary({ exec: program, execArgv: [], args: [this.#dataDir, this.#journal] })
  }

  addWorker(): void {
    const log = openSync(join(this.#directory, "workers.log"), "a")
    cluster.setupPrimary({ stdio: ["ignore", log, log, "ipc"] })
    const { process: worker } = cluster.fork({ TMPDIR: join(this.#directory, "tmp") })
    closeSync(log)
    this.#workers.add(worker)
    worker.once("exit", atExit(() => void worker.kill("SIGKILL"))).once("exit", (code) => {
      if (this.#workers.delete(worker)) {
        this.problems.add(`worker ${worker.pid} has ended with ${code}: see workers.log`)
      }
    })
  }

  /** Trusts no file of distkv: an owner is a process that has mapped the state. */
  checkOwners(): void {
    const hasMapped = (worker: ChildProcess): boolean =>
      isAlive(worker) && readFileSync(`/proc/${worker.pid}/maps`, "latin1").includes("state.mdb")
    // The second look rules out a takeover between two readings.
    const owners = [...this.#workers].filter(hasMapped).filter(hasMapped)
    if (owners.length > 1) this.problems.add(`${owners.map(pidOf).join(" and ")} own the directory at once`)
  }

  /** Waits until this file of the directory names a worker that lives. */
  awaitOwner(file: "lock.holder" | "operator.socket"): Promise<ChildProcess> {
    return until(`${file} names a worker`, limitMs, () => {
      const { pid } = JSON.parse(readFileSync(join(this.#dataDir, file), "utf8"))
      return [...this.#workers].find((worker) => worker.pid === pid)
    }, 5)
  }

  async awaitCounting(): Promise<void> {
    const before = this.#listCounts().length
    await until("the workers count", limitMs, () => {
      if (this.problems.size > 0) throw new Violation("the run was ended early")
      return this.#listCounts().length >= before + 10 || undefined
    }, 100)
  }

  async kill(worker: ChildProcess): Promise<void> {
    this.#workers.delete(worker)
    appendFileSync(this.#journal, `${JSON.stringify({ type: "killed", pid: pidOf(worker) } satisfies Event)}\n`)
    await end(worker)
  }

  /** Kills the workers, and compares the journal with the data. Returns the number of acknowledged counts. */
  async finish(): Promise<number> {
    await Promise.all([...this.#workers].map((worker) => this.kill(worker)))
    await using kv = await open({ dataDir: this.#dataDir, logLevel: "error" })
    const stored = new Map<number, number>()
    for await (const entry of kv.entries({ prefix: "counted/" })) {
      stored.set(Number(entry.key.slice("counted/".length)), Number(entry.text()))
      if (entry.version !== 1) this.problems.add(`${entry.key} was written ${entry.version} times`)
    }
    for (const problem of auditJournal(readJournal(this.#journal), stored)) this.problems.add(problem)
    return this.#listCounts().length
  }

  #listCounts(): ReadonlyArray<Event> {
    return readJournal(this.#journal).filter(({ type }) => type === "counted")
  }
}

export const runTrial = async ({ directory, kills, seed, workers }: Plan): Promise<Outcome> => {
  const random = makePrng(seed)
  const trial = new Trial(directory, await bundleService(directory, join(import.meta.dirname, "programs/worker.ts")))
  for (let i = 0; i < workers; i++) trial.addWorker()
  const checking = setInterval(() => trial.checkOwners(), 100)
  try {
    for (; trial.kills < kills; trial.kills++) {
      // Every third owner dies while it starts.
      const isEarly = trial.kills % 3 === 2
      if (!isEarly) await trial.awaitCounting()
      const owner = await trial.awaitOwner("lock.holder")
      await sleep(random.next() * 100)
      await trial.kill(owner)
      const killedAt = performance.now()
      trial.addWorker()
      if (trial.kills % 3 !== 0) continue
      await trial.awaitOwner("operator.socket")
      trial.takeoversMs.push(performance.now() - killedAt)
    }
    await trial.awaitCounting()
  } catch (error) {
    trial.problems.add(describeError(error))
  } finally {
    clearInterval(checking)
  }
  const counted = await trial.finish()
  return { kills: trial.kills, counted, takeoversMs: trial.takeoversMs, problems: limitProblems(trial.problems) }
}

/** Adds and judges the jobs that run beside the mails: some of 0.1 to 60 s, one that hangs and one that crashes. */
import { until, Violation } from "@distkv/harness"
import type { DistKv } from "distkv/promises"
import { keepMs, type Replica, stallMs } from "./Replicas.ts"
import { fatalLosses, isCrash, readRuns } from "./Runs.ts"

const durations = [100, 1000, 4000, 12_000, 25_000, 60_000]
const hangAttempts = 2

/** The code that the example gets for them. */
export const timedWorkers = `
const runTimed = async (job) => {
  await perform(job.id)
  job.commit(Op.set("timed/" + job.id, "", { ttl: keep }))
}
kv.queue("timed").work(runTimed, { concurrency: 16, leaseTtl: "10s" })
kv.queue("timed-out", undefined, { attempts: ${hangAttempts} }).work(runTimed, { timeout: "3s", leaseTtl: "10s" })
`

export class TimedJobs {
  readonly counts = { "timed jobs": 0, "their runs": 0, "crashes by a job": 0, "timed jobs failed by kills": 0 }
  readonly #kv: DistKv
  readonly #replicas: ReadonlyArray<Replica>
  readonly #unfinished = new Set<string>()
  #rounds = 0

  constructor(kv: DistKv, replicas: ReadonlyArray<Replica>) {
    this.#kv = kv
    this.#replicas = replicas
  }

  get unfinished(): number {
    return this.#unfinished.size
  }

  get mayCrash(): boolean {
    return this.#unfinished.has("crash")
  }

  async addRound(): Promise<void> {
    const round = ++this.#rounds
    for (const id of [...durations.map((ms) => `${ms}-${round}`), ...round === 1 ? ["hang", "crash"] : []]) {
      this.#unfinished.add(id)
      this.counts["timed jobs"]++
      const queue = this.#kv.queue(id === "hang" ? "timed-out" : "timed")
      await until(`${id} is added`, keepMs - 10_000, () => queue.add(id, { id, remember: keepMs }))
    }
  }

  noteCommit(id: string): void {
    if (!this.#unfinished.delete(id)) throw new Violation(`the timed job ${id} was committed after its end`)
  }

  /** No store can tell a sound job from one that crashes, if kills have hit it as often. */
  noteFailure(id: string, stored: string): void {
    const all = readRuns(this.#replicas[0]!.project)
    const pids = all.filter(({ job }) => job === id).map(({ pid }) => pid)
    const killed = pids.filter((pid) => this.#replicas.some((replica) => replica.killed.has(pid)))
    const lost = pids.filter((pid) => killed.includes(pid) || all.some((run) => isCrash(run) && run.pid === pid))
    const isRight = id === "hang"
      ? pids.length >= hangAttempts
      : lost.length >= fatalLosses && (id === "crash" || killed.includes(lost.at(-1)!))
    if (!isRight || !this.#unfinished.delete(id)) {
      throw new Violation(`${id} has failed after ${pids.length} runs, of which ${lost.length} were lost: ${stored}`)
    }
    if (id !== "hang" && id !== "crash") this.counts["timed jobs failed by kills"]++
  }

  /** Drops the failed jobs, which would stay for a month. */
  async finish(): Promise<void> {
    const runs = readRuns(this.#replicas[0]!.project)
    this.counts["their runs"] = runs.length
    this.counts["crashes by a job"] = runs.filter(isCrash).length
    for (const queue of [this.#kv.queue("timed"), this.#kv.queue("timed-out")]) {
      const dropAll = async () => await Promise.all((await queue.failed()).jobs.map(({ id }) => queue.drop(id)))
      await until("the failed jobs are dropped", stallMs, dropAll)
    }
  }
}

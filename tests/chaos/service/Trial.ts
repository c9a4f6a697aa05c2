/** The steps of a run: rounds of load with one fault each, and then the wait for the store to be as it was. */
import { until, Violation } from "@distkv/harness"
import type { DistKv } from "distkv/promises"
import { setTimeout as sleep } from "node:timers/promises"
import { BullJobs } from "./BullJobs.ts"
import { Ledger } from "./Ledger.ts"
import { edit } from "./Programs.ts"
import { keepMs, type Replica, reportMs, stallMs } from "./Replicas.ts"
import { TimedJobs } from "./TimedJobs.ts"
import { Users } from "./Users.ts"

const userCount = 8
const mailsPerRequest = 10
const activityPrefix = "queue-activity/"
/** The charts' counts and Redis' journal stay. `#checkActivity` and the bound on disk growth judge them instead. */
const lastingPrefixes = [activityPrefix, "redis/"]
const patient = { timeout: "60s" } as const

export class Trial {
  readonly ledger: Ledger = new Ledger(reportMs)
  readonly users: Users
  readonly timed: TimedJobs
  readonly bull: BullJobs
  readonly counts = { "jobs": 0, "kills": 0, "updates": 0, "keys at first": 0, "most keys": 0, "keys in the end": 0 }
  readonly #kv: DistKv
  readonly #replicas: ReadonlyArray<Replica>
  /** Sessions that last through all faults. */
  #cookies: ReadonlyArray<string> = []

  constructor(kv: DistKv, replicas: ReadonlyArray<Replica>) {
    this.#kv = kv
    this.#replicas = replicas
    this.users = new Users(replicas)
    this.timed = new TimedJobs(kv, replicas)
    this.bull = new BullJobs(replicas)
  }

  /** Counts the keys of the idle service, right after a report. Returns that revision. */
  async begin(): Promise<number> {
    await this.#kv.set("total", "0", patient)
    const revision = await until("a report by a schedule that all replicas have declared", stallMs, async () => {
      const report = await this.#kv.get("report")
      if (report === null) return undefined
      const { entries } = await this.#kv.list({ atRevision: report.modRevision })
      const keys = entries.map(({ key }) => key)
      this.counts["keys at first"] = keys.filter((key) => !lastingPrefixes.some((one) => key.startsWith(one))).length
      const declared = keys.filter((key) => key.startsWith("cron/report/declared/"))
      return keys.includes("total") && declared.length === this.#replicas.length ? report.modRevision : undefined
    }, 500)
    await this.users.checkLimit()
    this.#cookies = await Promise.all(Array.from({ length: userCount }, () => this.users.logIn()))
    return revision
  }

  /** Tells the ledger of all commits after a revision, until the store is closed. */
  async observe(revision: number): Promise<void> {
    for await (const message of this.#kv.watch({ all: true }, { sinceRevision: revision + 1 })) {
      for (const event of message.type === "Changes" ? message.events : []) {
        if (event.type !== "Put") continue
        const { entry, key } = event
        const id = key.slice(key.lastIndexOf("/") + 1)
        if (key.startsWith("sent/")) this.ledger.noteMail(Number(key.split("-")[1]), Date.now())
        else if (key.startsWith("timed/")) this.timed.noteCommit(id)
        else if (/^queue\/timed.*\/settled\/failed\//.test(key)) this.timed.noteFailure(id, entry.text())
        else if (key.includes("/settled/failed/")) throw new Violation(`a job has failed: ${key} ${entry.text()}`)
        else if (/^queue\/cron.*report\/element\//.test(key) && entry.version === 1) this.ledger.noteReportJob()
        else if (key === "report") this.ledger.noteReport(Date.parse(JSON.parse(entry.text()).scheduledAt), Date.now())
      }
    }
  }

  /** Adds jobs until there are `upTo`, over at least `spreadMs`. The fault comes when a tenth of them is done. */
  async playRound(upTo: number, spreadMs: number, hasFault: boolean): Promise<void> {
    const { counts, ledger, users } = this
    const from = counts.jobs
    const began = performance.now()
    const visit = async (regular: string): Promise<void> => {
      await users.addMails(regular, [])
      while (counts.jobs < upTo) {
        const cookie = await users.logIn()
        for (let requests = 0; requests < 5 && counts.jobs < upTo; requests++) {
          const numbers = Array.from({ length: Math.min(mailsPerRequest, upTo - counts.jobs) }, () => counts.jobs++)
          await sleep(Math.max(0, began + spreadMs * (counts.jobs - from) / (upTo - from) - performance.now()))
          await users.addMails(cookie, numbers)
        }
        await users.logOut(cookie)
      }
    }
    const disturb = async (): Promise<void> => {
      await this.#awaitZero("unfinished jobs", () => Math.ceil(from + (upTo - from) / 10) - ledger.mails.size)
      if (hasFault) await this.#replaceNext()
    }
    await this.timed.addRound()
    await Promise.all([...this.#cookies.map(visit), this.bull.addRound(spreadMs), disturb()])
    counts["most keys"] = Math.max(counts["most keys"], await this.#countKeys())
  }

  async finish(): Promise<void> {
    const { counts, ledger, users } = this
    await this.#awaitZero("unfinished or lost jobs", () => counts.jobs - ledger.mails.size)
    await this.#awaitZero("unfinished or lost timed jobs", () => this.timed.unfinished)
    await this.timed.finish()
    await this.#awaitZero("unfinished or lost jobs of BullMQ", () => this.bull.countUnfinished(), 500)
    await this.#awaitZero("jobs that BullMQ still holds", () => this.bull.countStored(), 500)
    await this.bull.finish()
    await Promise.all(this.#cookies.map((cookie) => users.logOut(cookie)))
    // These would expire after a week.
    const { deleted } = await this.#kv.deleteRange({ prefix: "session/", ...patient })
    if (deleted > users.lostLogins) {
      throw new Violation(`${deleted} sessions are left, but ${users.lostLogins} logins failed`)
    }
    const reports = ledger.reports.size + 1
    await this.#awaitZero("reports after the last fault", () => reports - ledger.reports.size)
    const countExtra = async (): Promise<number> =>
      Math.abs((counts["keys in the end"] = await this.#countKeys()) - counts["keys at first"])
    await this.#awaitZero("keys more or less than at first", countExtra, 1000)
    await this.#checkActivity()
    const total = (await this.#kv.get("total", patient))?.text()
    if (total !== String(counts.jobs)) throw new Violation(`${counts.jobs} jobs have counted up to ${total}`)
  }

  /** In six turns, each replica is killed once and updated once. An update adds a field to its mails. */
  async #replaceNext(): Promise<void> {
    const turn = this.counts.kills + this.counts.updates
    const replica = this.#replicas[turn % this.#replicas.length]!
    await (turn % 2 === 0 ? replica.kill() : replica.stopForUpdate(0))
    if (turn % 2 === 1) {
      replica.source = edit(replica.source, "const Mail = z.object({", `$& v${turn}: z.int().default(0),`)
    }
    this.counts[turn % 2 === 0 ? "kills" : "updates"]++
    await replica.start()
  }

  async #countKeys(): Promise<number> {
    const counting = { limit: 1, count: true, ...patient }
    const all = await this.#kv.list(counting)
    const lasting = await Promise.all(
      lastingPrefixes.map((prefix) => this.#kv.list({ ...counting, prefix, atRevision: all.revision }))
    )
    return lasting.reduce((left, { count }) => left - count!, all.count!)
  }

  /** The counts for the dashboard's charts are meant to stay for an hour. */
  async #checkActivity(): Promise<void> {
    const minutes: Array<number> = []
    for await (const { key } of this.#kv.entries({ prefix: activityPrefix })) minutes.push(Number(key.split("/")[1]))
    const span = (minutes.at(-1)! - minutes[0]!) / 60_000
    if (!(span <= 61)) throw new Violation(`the ${minutes.length} counts for the charts cover ${span} minutes`)
  }

  /** Waits for as long as the number keeps falling. */
  async #awaitZero(what: string, read: () => number | Promise<number>, everyMs: number = 20): Promise<void> {
    for (let left = await read(); left > 0;) {
      await sleep(everyMs)
      left = await until(`progress with ${left} ${what}`, keepMs + stallMs, async () => {
        for (const replica of this.#replicas) replica.checkAlive()
        const now = await read()
        return now < left ? now : undefined
      }, everyMs)
    }
  }
}

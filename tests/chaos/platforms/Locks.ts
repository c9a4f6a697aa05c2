/** Takes locks that are never released, and audits them: none may be granted twice, and fencing tokens must rise. */
import { Redis } from "ioredis"
import { makeSecret, type Replica } from "../replicas/Fleet.ts"
import type { Trial } from "../replicas/Trial.ts"
import { atLeast } from "../run/Report.ts"
import type { Platform } from "./Platform.ts"

/** Tries to take the lock with this number. Returns whether it was granted. */
type Take = (number: number) => Promise<boolean>

const kinds = ["tryLock", "SET NX"] as const
type Kind = (typeof kinds)[number]

export class Locks {
  private readonly platform: Platform
  private readonly trial: Trial
  private readonly password = makeSecret()
  /** The numbers of the locks that were granted, and how many of them have been tried again. */
  private readonly granted: Record<Kind, Array<number>> = { "tryLock": [], "SET NX": [] }
  private readonly checked: Record<Kind, number> = { "tryLock": 0, "SET NX": 0 }
  private next = 0
  private token = 0

  /** Replicas that start later serve Redis. */
  constructor(platform: Platform, trial: Trial) {
    this.platform = platform
    this.trial = trial
    platform.set({ REDIS_PASSWORD: this.password })
  }

  /** Takes new locks, one of each kind at a time, until `isOver`. A call that fails may or may not have taken one. */
  press(replica: Replica, isOver: () => boolean): Promise<void> {
    return this.withEachKind(replica, async (kind, take) => {
      while (!isOver()) {
        const number = this.next++
        if (await take(number).catch(() => false)) this.granted[kind].push(number)
      }
    })
  }

  /** Tries again each lock that was granted since the last audit. */
  audit(replica: Replica): Promise<void> {
    return this.withEachKind(replica, async (kind, take) => {
      const numbers = this.granted[kind].slice(this.checked[kind])
      this.checked[kind] += numbers.length
      for (const number of numbers) {
        this.trial.check(!await take(number), `${kind} has granted the lock ${number} twice`)
      }
    })
  }

  conclude(leastOfEachKind: number): void {
    for (const kind of kinds) {
      this.trial.figures.push(atLeast(`locks by ${kind}, tried again`, this.checked[kind], leastOfEachKind, ""))
    }
  }

  private async withEachKind(replica: Replica, work: (kind: Kind, take: Take) => Promise<void>): Promise<void> {
    const { host: { ip, name } } = replica
    const redis = new Redis({ host: ip, password: this.password, retryStrategy: null, commandTimeout: 10_000 })
    // Each command reports the error too.
    redis.on("error", () => undefined)
    await Promise.all([
      work("tryLock", (number) => this.tryLock(replica, number)),
      work("SET NX", async (number) => await redis.set(`lock:${number}`, name, "EX", 3600, "NX") === "OK")
    ]).finally(() => redis.disconnect())
  }

  private async tryLock(replica: Replica, number: number): Promise<boolean> {
    const token: number | null = JSON.parse(await this.platform.ask(replica, "POST", `/lock/${number}`, 6000))
    if (token === null) return false
    this.trial.check(token > this.token, `the lock ${number} got the token ${token} after ${this.token}`)
    this.token = token
    return true
  }
}

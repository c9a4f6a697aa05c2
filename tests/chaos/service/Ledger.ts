/** Judges the commits of jobs and of the schedule, which a watch of the store reports without gaps. */
import { Violation } from "@distkv/harness"

export class Ledger {
  /** The numbers of the mails that were committed. */
  readonly mails = new Set<number>()
  /** When each instant was seen to be committed. */
  readonly reports = new Map<number, number>()
  /** Instants that were left out for a documented reason. */
  skipped = 0
  readonly #periodMs: number
  readonly #secondsWithMails = new Set<number>()
  #lastInstant: number | undefined
  #isReportOpen = false

  constructor(periodMs: number) {
    this.#periodMs = periodMs
  }

  noteMail(number: number, now: number): void {
    if (this.mails.has(number)) throw new Violation(`mail ${number} was committed twice`)
    this.mails.add(number)
    this.#secondsWithMails.add(Math.floor(now / 1000))
  }

  noteReportJob(): void {
    if (this.#isReportOpen) throw new Violation("the schedule has added a job, but its last one was not committed")
    this.#isReportOpen = true
  }

  noteReport(instant: number, now: number): void {
    const last = this.#lastInstant ?? instant - this.#periodMs
    const name = (at: number): string => `the instant ${new Date(at).toISOString()}`
    if (instant <= last || !this.#isReportOpen) throw new Violation(`${name(instant)} was committed twice`)
    if (instant > now || instant % this.#periodMs !== 0) throw new Violation(`${name(instant)} was not due`)
    for (let missed = last + this.#periodMs; missed < instant; missed += this.#periodMs) {
      const wasLastUnfinished = this.reports.get(last)! >= missed
      if (!wasLastUnfinished && this.#wasServing(missed)) throw new Violation(`${name(missed)} was left out`)
      this.skipped++
    }
    this.reports.set(this.#lastInstant = instant, now)
    this.#isReportOpen = false
  }

  /** True if mails were committed in most seconds until the next instant. */
  #wasServing(instant: number): boolean {
    const seconds = Array.from({ length: this.#periodMs / 1000 }, (_, i) => instant / 1000 + i)
    return seconds.filter((second) => this.#secondsWithMails.has(second)).length > seconds.length / 2
  }
}

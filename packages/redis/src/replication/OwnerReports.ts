/**
 * Brings the owner's findings to every replica, and its details to those whose dashboard is open. Each replica asks by
 * a letter, also the owner itself.
 */
import type { RedisFinding } from "@distkv/core/internal"
import { Effect, Latch } from "effect"
import type { CallRunner } from "../execution/CallRunner.ts"
import type { Channels } from "../forwarding/Channels.ts"
import { isAboutMemory } from "../inspection/Findings.ts"
import type { InspectionRequest } from "../inspection/Inspector.ts"
import type { RedisDetails, RedisReport } from "../inspection/Report.ts"

export interface ReportParts {
  readonly nodeId: string
  readonly channels: Channels
  readonly run: CallRunner
  readonly fork: (effect: Effect.Effect<void>) => void
  /** Monotonic milliseconds. */
  readonly now: () => number
  /** Redis' time. */
  readonly readTime: () => number
  readonly readOwner: () => string | null
}

type Wanted = Exclude<InspectionRequest["wanted"], "nextKeys">

type Letter =
  | { readonly _tag: "InspectionQuestion"; readonly wanted: Wanted }
  | { readonly _tag: "Inspection" } & RedisReport

/** The pauses between two questions. The second applies after so long without findings, commands and changes. */
const [askMs, quietMs] = [1000, 5000]
/** Details are reused for this long, however many pages ask. The answer is awaited for at most `answerMs`. */
const [reuseMs, answerMs] = [500, 2000]
/** The commands have the thread to themselves for this long after each slice of a walk. */
const slicePauseMs = 2
/** A finding is logged again only after it has been gone for this long. */
const logMs = 600_000
/** These are logged where they arise. */
const loggedElsewhere: ReadonlySet<string> = new Set(["diskFull", "unknownCommand", "eventsOff"])

export class OwnerReports {
  /** The last ones of the current owner. */
  findings: ReadonlyArray<RedisFinding> = []
  readonly #parts: ReportParts
  readonly #hasDetails = Latch.makeUnsafe(false)
  #details: RedisDetails | null = null
  #owner: string | null = null
  readonly #askedAt: Record<Wanted, number> = { findings: -Infinity, details: -Infinity }
  /** As the owner: the replicas that wait for each kind of report. A long script must not let questions pile up. */
  readonly #askers: Record<Wanted, Set<string>> = { findings: new Set(), details: new Set() }
  #isWalking = false
  #activity = 0
  #activeAt = -Infinity
  /** When each kind of finding was last present. */
  readonly #seenAt = new Map<string, number>()

  constructor(parts: ReportParts) {
    this.#parts = parts
    parts.channels.addLetterReader((peer, bytes) => this.#take(peer, JSON.parse(Buffer.from(bytes).toString())))
  }

  /** Call it regularly. `activity` is a number that changes with the store, and with this replica's commands. */
  check(activity: number): void {
    const now = this.#parts.now()
    if (activity !== this.#activity || this.findings.length > 0) this.#activeAt = now
    this.#activity = activity
    this.#ask("findings", now - this.#activeAt < quietMs ? askMs : quietMs)
  }

  /** Null if there is no owner, or if it has never answered. While it is busy, its last details are returned. */
  readonly readDetails: Effect.Effect<RedisDetails | null> = Effect.suspend(() => {
    this.#ask("details", reuseMs)
    if (this.#owner === null) return Effect.succeed(null)
    return Effect.map(Effect.timeoutOption(this.#hasDetails.await, answerMs), () => this.#details)
  })

  #ask(wanted: Wanted, everyMs: number): void {
    const [owner, now] = [this.#parts.readOwner(), this.#parts.now()]
    if (owner !== this.#owner) {
      this.#owner = owner
      this.findings = []
      this.#details = null
      this.#askedAt.findings = this.#askedAt.details = -Infinity
    }
    if (owner === null || now - this.#askedAt[wanted] < everyMs) return
    this.#askedAt[wanted] = now
    if (wanted === "details") this.#hasDetails.closeUnsafe()
    this.#send(owner, { _tag: "InspectionQuestion", wanted })
  }

  #take(peer: string, letter: Letter): void {
    if (letter._tag === "InspectionQuestion" && this.#isOwner) {
      const askers = this.#askers[letter.wanted]
      if (askers.size === 0) this.#parts.fork(this.#answer(letter.wanted))
      askers.add(peer)
    } else if (letter._tag === "Inspection" && peer === this.#owner) {
      this.findings = letter.findings
      if (letter.details === null) return
      this.#details = letter.details
      this.#hasDetails.openUnsafe()
    }
  }

  get #isOwner(): boolean {
    return this.#parts.readOwner() === this.#parts.nodeId
  }

  /** `Succession` reports a runner that has failed, and starts another one. */
  #answer(wanted: Wanted): Effect.Effect<void> {
    const { fork, readTime, run } = this.#parts
    return Effect.suspend(() => run("inspect", { wanted, time: readTime() })).pipe(
      Effect.flatMap(({ isWalking, report }) => {
        for (const peer of this.#askers[wanted]) this.#send(peer, { _tag: "Inspection", ...report! })
        this.#askers[wanted].clear()
        if (isWalking && !this.#isWalking) {
          this.#isWalking = true
          fork(this.#walk)
        }
        // The line about memory waits for the largest prefix.
        return this.#log(report!.findings.filter((finding) => !isWalking || !isAboutMemory(finding)))
      }),
      Effect.catch(({ message }) => {
        this.#askers[wanted].clear()
        return Effect.logDebug(`Redis' keys were not inspected: ${message}`)
      })
    )
  }

  readonly #walk: Effect.Effect<void> = Effect.suspend(() =>
    this.#parts.run("inspect", { wanted: "nextKeys", time: this.#parts.readTime() })
  ).pipe(
    Effect.delay(slicePauseMs),
    Effect.repeat({ while: ({ isWalking }) => isWalking }),
    Effect.catch(({ message }) => Effect.logDebug(`Redis' keys were not counted: ${message}`)),
    Effect.map(() => void (this.#isWalking = false))
  )

  #log(findings: ReadonlyArray<RedisFinding>): Effect.Effect<void> {
    const now = this.#parts.now()
    const isNew = (kind: string): boolean => now - (this.#seenAt.get(kind) ?? -Infinity) >= logMs
    const news = findings.filter(({ kind }) => isNew(kind) && !loggedElsewhere.has(kind))
    for (const { kind } of findings) this.#seenAt.set(kind, now)
    return Effect.forEach(
      news,
      ({ remedy, severity, title }) =>
        (severity === "info" ? Effect.logInfo : Effect.logWarning)(`${title}. ${remedy}`),
      { discard: true }
    )
  }

  #send(peer: string, letter: Letter): void {
    this.#parts.channels.sendLetter(peer, Buffer.from(JSON.stringify(letter)))
  }
}

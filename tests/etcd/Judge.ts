/** A judge, and the score that all judges of a run keep. */
import { describeError, until, Violation } from "@distkv/harness"
import { inspect, isDeepStrictEqual } from "node:util"
import type { Product } from "./stores/Store.ts"

export interface Trial {
  /** The store that is judged. */
  readonly product: Product
  /** An empty folder for data and logs. */
  readonly folder: string
  /** Selects Go tests and lists of questions by name. */
  readonly only: RegExp
  readonly score: Score
}

export interface Judge {
  readonly name: string
  readonly about: string
  /** Installs its programs, and puts them on the `PATH`. Only this step uses the network. */
  readonly install: () => Promise<void>
  readonly run: (trial: Trial) => Promise<void>
}

const indent = (text: string): string => text.trimEnd().replace(/^/gm, "          ")

export class Score {
  passed = 0
  failed = 0

  /** Counts a success. Without a description, it prints nothing. */
  pass(description?: string): void {
    this.passed++
    if (description !== undefined) console.log(`  ok      ${description}`)
  }

  fail(description: string, details: string): void {
    this.failed++
    console.log(`  FAIL    ${description}\n${indent(details)}`)
  }

  /** Prints something that counts neither way. */
  note(word: "known" | "note", text: string): void {
    console.log(`  ${word.padEnd(8)}${text}`)
  }

  /** Runs one check. Returns true if it held. */
  async check(description: string, run: () => Promise<unknown>): Promise<boolean> {
    const began = performance.now()
    const timed = (): string => `${description} (${Math.round((performance.now() - began) / 1000)} s)`
    try {
      await run()
      this.pass(timed())
      return true
    } catch (error) {
      this.fail(timed(), describeError(error).slice(0, 4000))
      return false
    }
  }
}

/** The time limit of each wait. It is generous, because judges measure no speed. */
export const patienceMs = 120_000

/** A finding that may pass with time. A `Violation` ends a wait at once. */
export class Mismatch extends Error {}

const abbreviate = (value: unknown): string => inspect(value, { breakLength: Infinity }).slice(0, 600)

export const expectSame = (found: unknown, expected: unknown): void => {
  if (!isDeepStrictEqual(found, expected)) {
    throw new Mismatch(`found ${abbreviate(found)}, expected ${abbreviate(expected)}`)
  }
}

export const expectTrue = (holds: boolean, otherwise: string): void => {
  if (!holds) throw new Violation(otherwise)
}

/** Repeats `attempt` until it does not throw. */
export const eventually = async <A>(condition: string, attempt: () => Promise<A> | A): Promise<A> =>
  (await until(condition, patienceMs, async () => ({ result: await attempt() }), 400)).result

/**
 * The states of a job, and how its stored `Progress` changes between them. The store and the workers both follow this.
 *
 *     from            event                              to                    uses an attempt
 *     waiting         it is claimed                      running
 *     suspect         it is claimed                      running alone
 *     running         the handler returns                completed
 *     running         it throws, or its timeout ends     delayed, or failed    yes
 *     running         its worker closes first            as before the claim   no
 *     running         its process or lease is lost       waiting               no
 *     running         it is lost again                   suspect               no
 *     running alone   it is lost                         suspect, or failed    yes
 *
 * A loss only deletes the `claim` entry, so the next claim does the accounting.
 */
import type { Progress } from "./JobRecord.ts"

/** A job fails when its `losses` reach this: one that made it a suspect, and two while it ran alone. */
const maxLosses = 3

/** True if the job may have crashed its process, and so must run alone. */
export const isSuspect = ({ losses = 0 }: Progress): boolean => losses > 0 && losses < maxLosses

/** For a running suspect: true if one more loss would make it fail. */
export const isLastChance = ({ attempts, losses }: Progress, maxAttempts: number): boolean =>
  losses === maxLosses - 1 || attempts >= maxAttempts

/** Counts the loss of a job that has no `claim` entry, if it was running. */
export const countLoss = (stored: Progress): Progress => {
  const { attempts, claimed, excused = 0, losses = 0, lostOnce, sole } = stored
  if (claimed !== true) return stored
  const lost = { ...stored, claimed: undefined, sole: undefined, lostOnce: true }
  if (losses > 0 || sole === true) return { ...lost, losses: losses + 1 }
  return { ...lost, attempts: Math.max(0, attempts - 1), excused: excused + 1, losses: lostOnce ? 1 : undefined }
}

export const toRunning = (waiting: Progress, isSole: boolean): Progress => ({
  ...waiting,
  attempts: waiting.attempts + 1,
  claimed: true,
  sole: isSole || undefined
})

/** Undoes a claim. Written beside the `claim` entry, it marks a job whose process is being stopped in order. */
export const toReturned = (running: Progress): Progress => ({
  ...running,
  attempts: running.attempts - 1,
  claimed: undefined,
  sole: undefined
})

/** After a failed attempt. Its process has survived, which clears the job of suspicion. */
export const toDelayed = ({ attempts, bytes, excused }: Progress, cause: string | undefined): Progress => ({
  attempts,
  bytes,
  excused,
  cause
})

/** Why a job that was just claimed must fail without a run, or null. `maxAttempts` may also have been lowered. */
export const describeExhaustion = ({ attempts, cause, losses = 0 }: Progress, maxAttempts: number): string | null => {
  const before = cause === undefined ? "" : `; the last known failure: ${cause}`
  if (losses >= maxLosses) return `it has twice ended with its worker's process or lease while it ran alone${before}`
  if (attempts <= maxAttempts) return null
  return `no attempt is left, and the last one may have ended with its worker's process or lease${before}`
}

/**
 * Queues the transactions of one store that read and write the same keys or ranges. Of those that ran side by
 * side, only one could commit, so n of them would need n²/2 runs. Each enters all its lines at once, so none can
 * deadlock.
 *
 * Under overload, the first in line would always be the one whose time is almost over, and none would commit. So a
 * transaction that is short of time goes to the back if a rival has more (decision 0045). Nothing fails here: it still
 * gets a turn if the arrivals end in time.
 */
import { Latch } from "effect"
import type { Deadline } from "./Deadline.ts"

export interface Place {
  /** The names of its lines. */
  readonly names: ReadonlyArray<string>
  readonly deadline: Deadline
  /** The time that another run and its commit are expected to take. */
  readonly neededMs: number
  /** Opens when its turn begins. Null if it was the first in all its lines from the start. */
  readonly ready: Latch.Latch | null
  state: "waiting" | "running" | "left"
}

/** It ends with its last place, and so does its estimate. */
interface Line {
  readonly places: Set<Place>
  /** The last arrival, which may have left. */
  newest: Place
  /** The smoothed time between the ends of two turns. */
  turnMs: number
  turnEndedAt: number
}

const canFinish = ({ deadline, neededMs }: Place): boolean => deadline.left() > neededMs

/** Half of the timeout is enough to wait for other processes too, and for a run that is slower than expected. */
const hasAmpleTime = (place: Place): boolean => canFinish(place) && place.deadline.left() > place.deadline.totalMs / 2

const mustGoBack = (place: Place, { newest, places, turnMs }: Line): boolean => {
  if (newest.state !== "waiting") return false
  if (!canFinish(place)) return canFinish(newest)
  const isOverloaded = places.size * turnMs > newest.deadline.left()
  return isOverloaded && !hasAmpleTime(place) && hasAmpleTime(newest)
}

export class LocalLines {
  private readonly lines = new Map<string, Line>()

  enter(names: ReadonlyArray<string>, deadline: Deadline, neededMs: number): Place {
    const ready = names.some((name) => this.lines.has(name)) ? Latch.makeUnsafe() : null
    const place: Place = { names, deadline, neededMs, ready, state: ready === null ? "running" : "waiting" }
    const now = deadline.now()
    for (const name of names) {
      const line = this.lines.get(name) ?? { places: new Set(), newest: place, turnMs: 0, turnEndedAt: now }
      line.places.add(line.newest = place)
      this.lines.set(name, line)
    }
    return place
  }

  isShared(name: string): boolean {
    return (this.lines.get(name)?.places.size ?? 0) > 1
  }

  /** It may be called more than once. */
  leave(place: Place): void {
    const { deadline, names, state } = place
    if (state === "left") return
    place.state = "left"
    const changed = new Set<Line>()
    for (const name of names) {
      const line = this.lines.get(name)!
      line.places.delete(place)
      if (line.places.size === 0) this.lines.delete(name)
      else changed.add(line)
    }
    for (const line of state === "running" ? changed : []) {
      const now = deadline.now()
      line.turnMs += (now - line.turnEndedAt - line.turnMs) / 8
      line.turnEndedAt = now
    }
    // Opening a latch may run its transaction at once, so the lines are complete before that.
    for (const { ready } of this.beginTurns(changed)) ready?.openUnsafe()
  }

  /** Returns the places whose turn has come, now that these lines have changed. */
  private beginTurns(changed: Set<Line>): ReadonlyArray<Place> {
    const begun: Array<Place> = []
    // A place may be the first in 1,000 lines. So its lines are not searched again while the same one blocks it.
    const blockers = new Map<Place, Line | undefined>()
    const isBlocked = (place: Place): boolean => {
      const line = blockers.get(place)
      return line !== undefined && findFirst(line) !== place
    }
    for (const line of changed) {
      changed.delete(line)
      const next = findFirst(line)
      if (next.state !== "waiting" || isBlocked(next)) continue
      const lines = next.names.map((name) => this.lines.get(name)!)
      blockers.set(next, lines.find((one) => findFirst(one) !== next))
      if (isBlocked(next)) continue
      if (lines.some((one) => mustGoBack(next, one))) {
        for (const one of lines) {
          one.places.delete(next)
          one.places.add(next)
          changed.add(one)
        }
      } else {
        next.state = "running"
        begun.push(next)
      }
    }
    return begun
  }
}

const findFirst = ({ places }: Line): Place => places.values().next().value!

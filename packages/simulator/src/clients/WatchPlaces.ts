/**
 * The places up to which simulated clients have watched the store. A place outlives its node: when that has ended,
 * another client goes on from there, on any node.
 */
import type { NodeId } from "@distkv/core"
import type { AppliedHistory } from "../invariants/state/AppliedHistory.ts"
import { StoreMoments } from "./StoreMoments.ts"

export interface WatchPlace {
  readonly prefix: string
  /** False once a node could not return replaced entries. */
  previous: boolean
  /** The first revision that is not delivered; null if the watch has to begin anew. */
  next: number | null
  /** The run of the node at which the client watches. */
  at: { readonly node: NodeId; readonly run: number } | null
}

export class WatchPlaces {
  readonly all: Array<WatchPlace> = []
  /** What watches have shown, by name, for `Coverage`. */
  readonly happenings = new Map<string, number>()
  private moments: StoreMoments | null = null

  /** The store at each revision that is applied so far. */
  modelOf({ commands }: AppliedHistory): StoreMoments {
    this.moments ??= new StoreMoments(commands)
    this.moments.goOn()
    return this.moments
  }

  /** Takes a place whose node has ended, or the new one. */
  take(node: NodeId, run: number, fresh: Pick<WatchPlace, "prefix" | "previous">): WatchPlace {
    let place = this.all.find(({ at }) => at === null)
    if (place === undefined) {
      place = { ...fresh, next: null, at: null }
      this.all.push(place)
    } else if (place.next !== null) this.happened("watch resumed on another run")
    place.at = { node, run }
    return place
  }

  /** A run of a node has ended. */
  free(node: NodeId, run: number): void {
    for (const place of this.all) if (place.at?.node === node && place.at.run === run) place.at = null
  }

  happened(name: WatchHappening): void {
    this.happenings.set(name, (this.happenings.get(name) ?? 0) + 1)
  }
}

/** These must happen in many runs. */
export const watchHappenings = [
  "change watched",
  "watch resumed on another run",
  "watch begun with entries",
  "watch found its history dropped",
  "replaced entry watched",
  "progress watched",
  "progress of a stream answered"
] as const
export type WatchHappening = (typeof watchHappenings)[number]

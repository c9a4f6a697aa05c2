/** The releases from which the runs upgrade. */
import { firstReleaseOf, ownLevel } from "@distkv/core/internal"
import { releases } from "@distkv/harness"

/** The oldest release whose nodes may run beside those of this version. */
export const floorRelease = "0.9.0"
/** The newest one whose nodes are refused. */
export const refusedRelease = "0.8.0"

const all = [...releases.keys()]

export const supportedReleases: ReadonlyArray<string> = all.slice(all.indexOf(floorRelease))
export const lastRelease: string = all.at(-1)!

/**
 * The `rollbackTo` in the status of a cluster that has come from this release. Undefined if that release has the level
 * of this version: there is nothing to finish then, and the way back never closes.
 */
export const findWayBack = (release: string): string | undefined =>
  all.slice(0, all.indexOf(release) + 1).includes(firstReleaseOf(ownLevel)) ? undefined : release

/** The releases that a cluster runs before this version, the first of which founds it. */
export const histories = {
  finished: [lastRelease],
  /** It keeps the level of its founder, since nobody finishes the upgrade within the 24 hours. */
  unfinished: [refusedRelease, floorRelease]
} as const satisfies Record<string, History>

export type History = readonly [string] | readonly [founder: string, string]

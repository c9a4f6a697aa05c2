/** All scenarios by name, in the order in which they run. */
import { lostQuorum, lostVolume, restore } from "./scenarios/Losses.ts"
import { secret, upgrade } from "./scenarios/Migrations.ts"
import { hang, replace, scale } from "./scenarios/Replacements.ts"
import { moved, staggered, together } from "./scenarios/Starts.ts"
import type { Scenario } from "./Trial.ts"

export const scenarios: ReadonlyMap<string, Scenario> = new Map([
  ["together", together],
  ["staggered", staggered],
  ["lost-volume", lostVolume],
  ["scale", scale],
  ["replace", replace],
  ["hang", hang],
  ["moved", moved],
  ["lost-quorum", lostQuorum],
  ["restore", restore],
  ["secret", secret],
  ["upgrade", upgrade]
])

/** All scenarios by name, in the order in which they run. */
import { away, cost, gibibyte, mistake, replay, thirty } from "./Backups.ts"
import {
  ecs,
  fly,
  fsGroup,
  ipv6,
  killed,
  noProbe,
  readyOnly,
  recreate,
  rolling,
  scale,
  two,
  zones
} from "./Deployments.ts"
import type { Scenario } from "./Platform.ts"
import { recipeScenarios } from "./recipes/Recipes.ts"

const onSeaweed = (scenario: Scenario): Scenario => ({
  ...scenario,
  description: `${scenario.description}, on SeaweedFS`,
  s3Program: "weed"
})

export const scenarios: ReadonlyMap<string, Scenario> = new Map([
  ...recipeScenarios,
  ["recreate", recreate],
  ["killed", killed(false)],
  ["railway", killed(true)],
  ["ecs", ecs],
  ["no-probe", noProbe],
  ["two", two],
  ["fly", fly],
  ["zones", zones],
  ["ipv6", ipv6],
  ["ready-only", readyOnly],
  ["fs-group", fsGroup],
  ["scale", scale],
  ...[3, 4, 8, 12].map((count): [string, Scenario] => [`rolling-${count}`, rolling(count)]),
  ["mistake", mistake],
  ["away", away],
  ["thirty", thirty],
  ["cost", cost],
  ["replay", replay],
  ["gibibyte", gibibyte],
  ["seaweedfs-recreate", onSeaweed(recreate)],
  ["seaweedfs-railway", onSeaweed(killed(true))],
  ["seaweedfs-mistake", onSeaweed(mistake)]
])

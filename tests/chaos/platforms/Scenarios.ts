/** All scenarios by name, in the order in which they run. */
import { cost, gibibyte, mistake, replay, thirty } from "./Backups.ts"
import {
  ecs,
  fly,
  fsGroup,
  ipv6,
  killedWithInterval,
  noProbe,
  railway,
  readyOnly,
  recreate,
  rolling,
  scale,
  two,
  zones
} from "./Deployments.ts"
import { killedOften } from "./Kills.ts"
import { away, awayWithInterval } from "./Outages.ts"
import type { Scenario } from "./Platform.ts"
import { latency, requests } from "./recipes/Measurements.ts"
import { recipeScenarios } from "./recipes/Recipes.ts"

const onSeaweed = (scenario: Scenario): Scenario => ({
  ...scenario,
  description: `${scenario.description}, on SeaweedFS`,
  s3Program: "weed"
})

export const scenarios: ReadonlyMap<string, Scenario> = new Map([
  ...recipeScenarios,
  ["recreate", recreate],
  ["killed-interval", killedWithInterval],
  ["railway", railway],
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
  ["away", away(null)],
  ["away-takeover", away(10_000)],
  ["away-interval", awayWithInterval],
  ["killed-1", killedOften(1)],
  ["killed-3", killedOften(3)],
  ["latency", latency],
  ["requests", requests],
  ["thirty", thirty],
  ["cost", cost],
  ["replay", replay],
  ["gibibyte", gibibyte],
  ["seaweedfs-recreate", onSeaweed(recreate)],
  ["seaweedfs-railway", onSeaweed(railway)],
  ["seaweedfs-mistake", onSeaweed(mistake)]
])

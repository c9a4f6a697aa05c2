/** The parts of the queue. A part is a subject, and its variants take turns, so that a round fits into one night. */
import { repository } from "@distkv/harness"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { findCitedVariants } from "./Citations.ts"
import { sourceFiles, type Variant, variants } from "./Variants.ts"

export interface Part {
  readonly name: string
  readonly variants: ReadonlyArray<Variant>
  /** How many of them run in a round. */
  readonly perRound: number
  /** Why it runs early: a guarantee names it as its test, or it runs an older release. */
  readonly priority?: "cited" | "compatibility"
}

/** The names of each part's variants, and the number of rounds in which all should run. Default: one in each round. */
const rotations: ReadonlyArray<readonly [part: string, variants: RegExp, rounds?: number]> = [
  ["mutants", /^mutants-/, 12],
  ["fuzz", /^fuzz-/],
  ["explore", /^explore-/],
  ["deploy", /^deploy-/],
  ["soak", /^(soak-.*|overload)$/],
  ["comparisons", /^seeds-(promises-allkinds|redis-redis|redis-nodes)$/],
  ["seeds-core", /^seeds-core-/, 3],
  ["seeds-redis", /^seeds-redis-/],
  ["extended-server", /^extended-server-/, 3],
  ["extended-packages", /^extended-(distkv|storage-lmdb|core|simulator)$/, 2],
  ["installations", /^(toolchains|own-layers|runtimes)$/],
  ["chaos-disks", /^chaos-disks-/],
  ["chaos-size", /^chaos-(size-.*|expiry)$/],
  ["chaos-platforms", /^chaos-platforms-/],
  ["chaos-leaders", /^chaos-(failover|transfer|resets|stability|install)$/],
  ["chaos-intruders", /^chaos-(access|limits|frames|hostile)$/],
  ["chaos-embedding", /^chaos-(replicas|host|shared)$/],
  ["chaos-applications", /^chaos-(service|shop|client)$/],
  ["effect", /^effect-/],
  ["redis-memory", /^redis-(in-.*|full-owner|exhausted|large)$/],
  ["redis-faults", /^redis-/, 5],
  ["run", /^run-/, 5]
]

const cited = findCitedVariants(
  readFileSync(join(repository, "docs/concepts/guarantees.md"), "utf8"),
  sourceFiles,
  variants
)

const findPriority = (variant: Variant): Part["priority"] => {
  if (cited.has(variant)) return "cited"
  const runsOlderRelease = /^npm run (mixed |chaos .*(upgrade|rollback))/
  return variant.commands.some((command) => runsOlderRelease.test(command)) ? "compatibility" : undefined
}

/** A variant with a priority runs in every round, as does one that no rotation names. */
const findRotation = (variant: Variant) =>
  findPriority(variant) === undefined ? rotations.find(([, names]) => names.test(variant.name)) : undefined

export const parts: ReadonlyArray<Part> = Array.from(
  Map.groupBy(variants, (variant) => findRotation(variant) ?? variant).values(),
  (some): Part => {
    const first = some[0]!
    const [name, , rounds = some.length] = findRotation(first) ?? [first.name]
    const priority = findPriority(first)
    return { name, variants: some, perRound: Math.ceil(some.length / rounds), ...priority && { priority } }
  }
)

for (const [name] of rotations) {
  if (!parts.some((part) => part.name === name)) throw new Error(`the variants of ${name} are gone`)
}

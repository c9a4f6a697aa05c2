/**
 * `npm run mixed`: runs the current build beside an older one, with real SSH and LMDB, while clients write. At the end,
 * every node must have every acknowledged write, and a sound directory.
 *
 * scenario: K11
 */
import {
  atExit,
  bundleProgram,
  checkOut,
  describeError,
  describeUnknownRevision,
  findCommit,
  releases
} from "@distkv/harness"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { type Build, Cluster, fail, names } from "./upgrades/Cluster.ts"
import { Load } from "./upgrades/Load.ts"
import { refuseBothWays } from "./upgrades/Refusal.ts"
import { floorRelease, lastRelease, refusedRelease, supportedReleases } from "./upgrades/Releases.ts"
import { upgradeAndRollBack } from "./upgrades/Rolling.ts"

const usage = `usage: npm run mixed -- [--old VERSION|COMMIT | --unfinished | --refused]

  --old          upgrade node by node from this build, and roll back: ${supportedReleases.join(", ")} or a commit
                 (default ${lastRelease}). It is taken from the git history, and installed with its own dependencies
  --unfinished   the same from ${floorRelease}, in a cluster whose upgrade from ${refusedRelease} was never finished
  --refused      start one new node among nodes of ${refusedRelease}, and leave one of those among new nodes`

const options = { old: { type: "string" }, unfinished: { type: "boolean" }, refused: { type: "boolean" } } as const

const readOptions = (): { readonly old?: string; readonly unfinished?: boolean; readonly refused?: boolean } => {
  if (process.argv.includes("--help")) {
    console.log(usage)
    process.exit(0)
  }
  try {
    const { values } = parseArgs({ options })
    const { old = lastRelease } = values
    if (Object.keys(values).length > 1) throw new Error("give only one option")
    if (findCommit(old) === undefined) throw new Error(describeUnknownRevision(old))
    if (releases.has(old) && !supportedReleases.includes(old)) throw new Error(`nodes of ${old} are refused`)
    return values
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n${usage}`)
    return process.exit(2)
  }
}

const install = (revision: string): Build => ({ name: revision, ...checkOut(revision) })

const checkDirectories = async (cluster: Cluster): Promise<void> => {
  // The leader stops last, so that no election adds an entry. Only digests of the same entry can be compared.
  const { leader } = await cluster.readStatus("n1")
  for (const name of names.toSorted((a, b) => Number(a === leader) - Number(b === leader))) await cluster.stop(name)
  const digests = new Map<string, string | null>()
  for (const name of names) {
    const { applied, digest } = (await cluster.verify(name)).state
    console.log(`${name} ends at entry ${applied} with the digest ${digest}`)
    if (digest === null) fail(`${name} has no digest of its state`)
    if ((digests.get(applied) ?? digest) !== digest) fail(`${name} differs from another node at entry ${applied}`)
    digests.set(applied, digest)
    if (cluster.readLog(name).includes("violated the protocol")) fail(`${name} could not read a message of a peer`)
  }
}

const { old = lastRelease, refused = false, unfinished = false } = readOptions()
const home = mkdtempSync(join(tmpdir(), "distkv-mixed-"))

let keepsLogs = false
atExit(() => {
  if (!keepsLogs) rmSync(home, { recursive: true, force: true, maxRetries: 10 })
})

try {
  const cluster = new Cluster(home)
  const load = new Load(cluster)
  bundleProgram()
  if (refused) await refuseBothWays(cluster, load, install(refusedRelease), install(floorRelease))
  else if (unfinished) await upgradeAndRollBack(cluster, load, install(floorRelease), install(refusedRelease))
  else await upgradeAndRollBack(cluster, load, install(old))
  await load.audit()
  await checkDirectories(cluster)
  console.log(load.describe())
} catch (error) {
  keepsLogs = true
  console.error(`${describeError(error)}\nthe data and logs are in ${home}`)
  process.exitCode = 1
}
process.exit()

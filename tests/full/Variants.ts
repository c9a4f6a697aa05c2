/**
 * Everything that the queue can run. A variant should take about ten minutes, except for the soaks and the emulated
 * ones. `Parts.ts` says which of them take turns.
 */
import { repository, system } from "@distkv/harness"
import { existsSync, readFileSync } from "node:fs"
import { basename, join } from "node:path"
import { scenarios as clientScenarios } from "../chaos/client/Scenarios.ts"
import { scenarios as diskScenarios } from "../chaos/disks/Scenarios.ts"
import { scenarios as platformScenarios } from "../chaos/platforms/Scenarios.ts"
import { scenarios as serviceScenarios } from "../chaos/service/Scenarios.ts"
import { scenarios as sizeScenarios } from "../chaos/size/Scenarios.ts"
import { lastRelease, supportedReleases } from "../chaos/upgrades/Releases.ts"
import { targets } from "../fuzz/Targets.ts"
import { readMutants } from "../mutants/list.mjs"
import { findPlays } from "../simulation/scenarios/tests.mjs"
import { rows as toolchains } from "../toolchains/rows/index.ts"
import { ownLayers } from "../toolchains/rows/OwnLayers.ts"

export interface Variant {
  readonly name: string
  /** Shell commands, which must all succeed. `$SEED` is a fresh seed. */
  readonly commands: ReadonlyArray<string>
  /** Programs, and the conditions in `main.ts`, such as "idle" for time limits. Without them, it is skipped. */
  readonly needs?: ReadonlyArray<string>
  /** Its estimated duration, until the record has one. Default: ten minutes. */
  readonly minutes?: number
  /** Files and folders. After a pass, it is due again only once one of them has changed. */
  readonly files?: ReadonlyArray<string>
}

const makeVariant = (name: string, script: string, ...needs: ReadonlyArray<string>): Variant => ({
  name,
  commands: [`npm run ${script.replace(" ", " -- ")}`],
  needs
})

/** Numbers the slices of one subject, if there are several. */
const makeSlices = (count: number, make: (index: number) => Variant): ReadonlyArray<Variant> =>
  Array.from({ length: count }, (_, i) => ({ ...make(i), name: make(i).name + (count > 1 ? `-${i + 1}` : "") }))

/** Divides the items evenly into slices of at most `size`. */
const divide = <A>(
  items: ReadonlyArray<A>,
  size: number,
  make: (some: Array<A>) => Variant
): ReadonlyArray<Variant> => {
  const count = Math.ceil(items.length / size)
  return makeSlices(count, (i) => make(items.filter((_, at) => Math.floor(at * count / items.length) === i)))
}

const read = (path: string): string => readFileSync(join(repository, path), "utf8")

const signsOfPrograms = Object.entries({
  "redis-server 7.0.15": /hasRedisServer/,
  "redis-cli": /"redis-cli"/,
  chromium: /chromiumFile/,
  promtool: /hasPromtool/,
  minio: /MinIO/,
  weed: /"weed"/,
  rclone: /"rclone"/
})

/** The programs without which these files would skip tests. */
const listNeeds = (files: ReadonlyArray<string>): ReadonlyArray<string> =>
  signsOfPrograms.flatMap(([program, sign]) => files.some((file) => sign.test(read(file))) ? program : [])

export const sourceFiles: ReadonlyArray<string> = system("git", "-C", repository, "ls-files", "*.ts").trim().split("\n")
const testFiles = sourceFiles.filter((file) => file.endsWith(".test.ts"))
const findPackage = (file: string): string => file.split("/")[1]!

/** The files that take their seeds from the harness. The variant `judges` runs the one that needs etcd. */
const seededFiles = testFiles.filter((file) => /\blistSeeds\([^)]/.test(read(file)) && !/etcdProgram/.test(read(file)))

/** These take fewer seeds at a time than they would by themselves. Each round brings fresh ones. */
const seedCounts: Readonly<Record<string, number>> = { "seeds-redis-storms": 8, "seeds-jobs-storms": 25 }

const seededTests = seededFiles.map((file): Variant => {
  const name = `seeds-${findPackage(file)}-${basename(file).split(".")[0]!.toLowerCase()}`
  const variables = `DISTKV_FIRST_SEED=$SEED${name in seedCounts ? ` DISTKV_SEEDS=${seedCounts[name]}` : ""}`
  return { name, commands: [`${variables} npm test -- --full ${file}`], needs: listNeeds([file]) }
})

const misuse = "packages/server/test/admission/Misuse.long.test.ts"

/** The other files that do more than in the gate. `Commands.ts` gives each command a process of its own. */
const extendedFiles = testFiles.filter((file) =>
  file !== misuse && !seededFiles.includes(file) &&
  (file.includes(".long.") || /\bisFull\b|"(\.|.*\/process)\/Commands\.ts"/.test(read(file)))
)

/** These skip tests without root, or without namespaces, which many machines allow only to root. */
const rootFiles = testFiles.filter((file) =>
  /If\(!?(isRoot|hasOwnPids|hasContainers)|getuid\?\.\(\) !== 0|"mknod"/.test(read(file))
)

const makeTestVariant = (name: string, files: ReadonlyArray<string>): Variant => {
  const root = files.some((file) => rootFiles.includes(file)) ? ["root"] : []
  return makeVariant(`extended-${name}`, `test --full ${files.join(" ")}`, ...root, ...listNeeds(files))
}

const extendedTests = [...Map.groupBy(extendedFiles, (file) => [findPackage(file), ...listNeeds([file])].join("-"))]
  .flatMap(([name, files]) => divide(files, 5, (some) => makeTestVariant(name, some)))

const plays = findPlays(repository)

const mutants = [...Map.groupBy(readMutants().values(), ({ subject }) => subject)].flatMap(([subject, all]) =>
  divide(all, 25, (some) => {
    const names = some.map(({ name }) => name)
    const naming = plays.filter(({ failsWith }) => failsWith.some((name) => names.includes(name)))
    const files = [...some.flatMap(({ fails }) => fails), ...naming.map(({ path }) => path)]
    return { ...makeVariant(`mutants-${subject}`, `mutants --only ${names.join()}`, ...listNeeds(files)), minutes: 7 }
  })
)

const makeChaosVariant = (name: string, args: string, ...needs: ReadonlyArray<string>): Variant =>
  makeVariant(name, `chaos ${args}`, "root", "idle", ...needs)

/** By command, or by command and scenario. */
const chaosNeeds: Readonly<Record<string, ReadonlyArray<string>>> = {
  mixed: ["strace"],
  disks: ["strace"],
  platforms: ["minio"],
  ...Object.fromEntries(
    [...platformScenarios].flatMap(([name, { s3Program }]) => s3Program ? [[`platforms ${name}`, [s3Program]]] : [])
  ),
  client: ["nginx"],
  access: ["chromium"],
  "size cold": ["fincore"],
  "size compared": ["fincore"],
  "size ten-million": ["46 GB of disk"]
}

/** The commands whose scenarios are chosen by name, and the most for one variant. */
const chaosSlices = new Map([
  ["client", { names: [...clientScenarios.keys()], size: clientScenarios.size }],
  ["disks", { names: [...diskScenarios.keys()], size: 1 }],
  ["size", { names: [...sizeScenarios.keys()], size: 1 }],
  ["platforms", { names: [...platformScenarios.keys()], size: 4 }]
])

/** Estimates that are far from ten minutes. */
const chaosMinutes: Readonly<Record<string, number>> = { client: 15, shop: 22 }

const chaosCommands = system(process.execPath, join(repository, "tests/chaos/main.ts"), "--list").trim().split("\n")

const chaos = chaosCommands.flatMap((command) => {
  const make = (only: ReadonlyArray<string>): Variant => {
    const needs = [command, ...only.map((name) => `${command} ${name}`)].flatMap((key) => chaosNeeds[key] ?? [])
    const variant = makeChaosVariant(`chaos-${command}`, [command, ...only].join(" --only "), ...needs)
    return { ...variant, minutes: chaosMinutes[command] ?? 10 }
  }
  const slices = chaosSlices.get(command)
  if (slices === undefined) return make([])
  // Each upgrade has a variant of its own, which runs in every round.
  const upgrades = slices.names.filter((name) => name.includes("upgrade"))
  return [
    ...divide(slices.names.filter((name) => !upgrades.includes(name)), slices.size, make),
    ...upgrades.map((name): Variant => ({ ...make([name]), name: `${command}-${name}`, minutes: 4 }))
  ]
})

/** The scenarios of jobs run together. */
const nameService = (scenario: string): string => ["updates", "kill", "crash"].includes(scenario) ? "jobs" : scenario

const services = Array.from(Map.groupBy(serviceScenarios.keys(), nameService), ([name, scenarios]): Variant => ({
  name,
  commands: scenarios.map((scenario) => `npm run chaos -- service --only ${scenario}`),
  needs: [
    "root",
    "idle",
    ...name.startsWith("effect-") ? ["chromium"] : [],
    ...name === "effect-bucket" ? ["minio"] : [],
    ...name === "redis-copy" ? ["redis-server"] : []
  ],
  minutes: 5 * scenarios.length
}))

const simulations = Object.entries({
  indexes: 200,
  failovers: 200,
  replicas: 100,
  deployments: 100,
  bucket: 300,
  clients: 100
})
  .map(([kind, seeds]) => makeVariant(`sim-${kind}`, `sim --${kind} --seeds ${seeds} --from $SEED`))

const otherToolchains = [...toolchains.keys()].filter((name) => !(name in ownLayers))

const makeRealDeployment = (name: string, minutes: number, ...needs: ReadonlyArray<string>): Variant => ({
  ...makeVariant(`deploy-real-${name}`, `deploy:check real-${name}`),
  needs: ["root", "debootstrap", "qemu-system-x86_64", ...needs],
  minutes,
  files: ["deploy", "tests/deploy", "docs/operations/runbooks.md", "docs/operations/standalone-servers.md"]
})

const realDeployments = [
  makeRealDeployment("systemd", 60),
  makeRealDeployment("compose", 60),
  makeRealDeployment("images", 40),
  makeRealDeployment("power-cut", 25),
  makeRealDeployment("kubernetes", 60, "bwrap", "micromamba")
]

const allSeedsOfExplore = makeSlices(16, (i) => ({
  ...makeVariant("explore", `explore --shard ${i + 1}/16`),
  minutes: 24,
  files: ["packages/simulator/src/explore", "packages/promises/src/testing", "examples/partition-test", "tests/explore"]
}))

export const variants: ReadonlyArray<Variant> = [
  ...extendedTests,
  makeVariant("extended-misuse", `test --full ${misuse}`, "idle"),
  // The gate may have run as an ordinary user.
  makeTestVariant("root", rootFiles.filter((file) => !extendedFiles.includes(file))),
  ...seededTests,
  ...simulations,
  // Only a thousand seeds in one run can show that an event has become too rare.
  { ...makeVariant("soak-sim", "sim --seeds 1000 --from $SEED"), minutes: 60 },
  { ...makeVariant("explore-sample", "explore --seeds 1"), minutes: 38 },
  ...allSeedsOfExplore,
  ...targets.map(({ name }) => makeVariant(`fuzz-${name}`, `fuzz ${name}`)),
  ...mutants,
  ...supportedReleases.map((old) => makeVariant(`upgrade-${old}`, `mixed --old ${old}`)),
  makeVariant("upgrade-unfinished", "mixed --unfinished"),
  makeVariant("upgrade-refused", "mixed --refused"),
  ...chaos,
  ...services,
  { ...makeChaosVariant("soak-service", "service --minutes 60 --container 512"), minutes: 65 },
  makeVariant("meter", `bench meter --against ${lastRelease} --again`, "valgrind"),
  { ...makeVariant("overload", "bench overload --rows client,embedded,http", "root", "idle"), minutes: 32 },
  makeVariant("judges", "judges", "idle", "micromamba"),
  makeVariant("runtimes", "runtimes"),
  makeVariant("toolchains", `toolchains --only ${otherToolchains.join()}`, "idle", "redis-cli"),
  makeVariant("own-layers", `toolchains --only ${Object.keys(ownLayers).join()}`, "idle"),
  makeVariant("site", "docs"),
  makeVariant(
    "deploy-processes",
    "deploy:check processes",
    "root",
    "idle",
    "docker-compose",
    "kube-apiserver",
    "minio"
  ),
  ...realDeployments
]

const allNames = new Set(variants.map(({ name }) => name))
if (allNames.size < variants.length) throw new Error("two variants have the same name")
for (const name of Object.keys(seedCounts)) if (!allNames.has(name)) throw new Error(`the test file of ${name} is gone`)
for (const file of variants.flatMap(({ files = [] }) => files)) {
  if (!existsSync(join(repository, file))) throw new Error(`a variant depends on ${file}, which is gone`)
}

/** The parts of the queue. Each should take about ten minutes, except for the soaks and the emulated ones. */
import { releases, repository, system } from "@distkv/harness"
import { readFileSync } from "node:fs"
import { basename, join } from "node:path"
import { scenarios as diskScenarios } from "../chaos/disks/Scenarios.ts"
import { scenarios as platformScenarios } from "../chaos/platforms/Scenarios.ts"
import { scenarios as serviceScenarios } from "../chaos/service/Scenarios.ts"
import { scenarios as sizeScenarios } from "../chaos/size/Scenarios.ts"
import { targets } from "../fuzz/Targets.ts"
import { readMutants } from "../mutants/list.mjs"
import { findPlays } from "../simulation/scenarios/tests.mjs"
import { rows as toolchains } from "../toolchains/rows/index.ts"
import { ownLayers } from "../toolchains/rows/OwnLayers.ts"

export interface Part {
  readonly name: string
  /** Shell commands, which must all succeed. `$SEED` is a fresh seed. */
  readonly commands: ReadonlyArray<string>
  /** Programs, and the conditions in `main.ts`, such as "idle" for time limits. Without them, it is skipped. */
  readonly needs?: ReadonlyArray<string>
  /** The expected duration of a long part that has never run. */
  readonly minutes?: number
}

const makePart = (name: string, script: string, ...needs: ReadonlyArray<string>): Part => ({
  name,
  commands: [`npm run ${script.replace(" ", " -- ")}`],
  needs
})

/** Numbers the slices of one subject, if there are several. */
const makeSlices = (count: number, make: (index: number) => Part): ReadonlyArray<Part> =>
  Array.from({ length: count }, (_, i) => ({ ...make(i), name: make(i).name + (count > 1 ? `-${i + 1}` : "") }))

/** Divides the items evenly into slices of at most `size`. */
const divide = <A>(items: ReadonlyArray<A>, size: number, make: (some: Array<A>) => Part): ReadonlyArray<Part> => {
  const count = Math.ceil(items.length / size)
  return makeSlices(count, (i) => make(items.filter((_, at) => Math.floor(at * count / items.length) === i)))
}

const read = (path: string): string => readFileSync(join(repository, path), "utf8")

const signsOfPrograms = Object.entries({
  "redis-server 7.0.15": /hasRedisServer/,
  "redis-cli": /"redis-cli"/,
  chromium: /chromiumFile/,
  promtool: /hasPromtool/,
  minio: /MinIO/
})

/** The programs without which these files would skip tests. */
const listNeeds = (files: ReadonlyArray<string>): ReadonlyArray<string> =>
  signsOfPrograms.flatMap(([program, sign]) => files.some((file) => sign.test(read(file))) ? program : [])

const testFiles = system("git", "-C", repository, "ls-files", "*.test.ts").trim().split("\n")
const findPackage = (file: string): string => file.split("/")[1]!

/** The files that take their seeds from the harness. The part `judges` runs the one that needs etcd. */
const seededFiles = testFiles.filter((file) => /\blistSeeds\([^)]/.test(read(file)) && !/etcdProgram/.test(read(file)))

/** These are too long for one part. */
const seedSlices: Readonly<Record<string, { readonly count: number; readonly seeds: number }>> = {
  "seeds-redis-storms": { count: 10, seeds: 8 },
  "seeds-jobs-storms": { count: 4, seeds: 25 }
}

const seededTests = seededFiles.flatMap((file) => {
  const name = `seeds-${findPackage(file)}-${basename(file).split(".")[0]!.toLowerCase()}`
  const slices = seedSlices[name]
  const variables = `DISTKV_FIRST_SEED=$SEED${slices === undefined ? "" : ` DISTKV_SEEDS=${slices.seeds}`}`
  const part = { name, commands: [`${variables} npm test -- --full ${file}`], needs: listNeeds([file]) }
  return makeSlices(slices?.count ?? 1, () => part)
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

const makeTestPart = (name: string, files: ReadonlyArray<string>): Part => {
  const root = files.some((file) => rootFiles.includes(file)) ? ["root"] : []
  return makePart(`extended-${name}`, `test --full ${files.join(" ")}`, ...root, ...listNeeds(files))
}

const extendedTests = [...Map.groupBy(extendedFiles, (file) => [findPackage(file), ...listNeeds([file])].join("-"))]
  .flatMap(([name, files]) => divide(files, 5, (some) => makeTestPart(name, some)))

const plays = findPlays(repository)

const mutants = [...Map.groupBy(readMutants().values(), ({ subject }) => subject)].flatMap(([subject, all]) =>
  divide(all, 25, (some) => {
    const names = some.map(({ name }) => name)
    const naming = plays.filter(({ failsWith }) => failsWith.some((name) => names.includes(name)))
    const files = [...some.flatMap(({ fails }) => fails), ...naming.map(({ path }) => path)]
    return makePart(`mutants-${subject}`, `mutants --only ${names.join()}`, ...listNeeds(files))
  })
)

const makeChaosPart = (name: string, args: string, ...needs: ReadonlyArray<string>): Part =>
  makePart(name, `chaos ${args}`, "root", "idle", ...needs)

/** By command, or by command and scenario. */
const chaosNeeds: Readonly<Record<string, ReadonlyArray<string>>> = {
  mixed: ["strace"],
  disks: ["strace"],
  platforms: ["minio"],
  client: ["nginx"],
  access: ["chromium"],
  "size cold": ["fincore"],
  "size compared": ["fincore"],
  "size ten-million": ["46 GB of disk"]
}

/** The commands whose scenarios are too many for one part, and the number for each slice. */
const chaosSlices = new Map([
  ["disks", { names: [...diskScenarios.keys()], size: 1 }],
  ["size", { names: [...sizeScenarios.keys()], size: 1 }],
  ["platforms", { names: [...platformScenarios.keys()], size: 4 }]
])

const chaosCommands = system(process.execPath, join(repository, "tests/chaos/main.ts"), "--list").trim().split("\n")

const chaos = chaosCommands.flatMap((command) => {
  const make = (only: ReadonlyArray<string>): Part => {
    const needs = [command, ...only.map((name) => `${command} ${name}`)].flatMap((key) => chaosNeeds[key] ?? [])
    return makeChaosPart(`chaos-${command}`, [command, ...only].join(" --only "), ...needs)
  }
  const slices = chaosSlices.get(command)
  return slices === undefined ? make([]) : divide(slices.names, slices.size, make)
})

/** The scenarios of jobs share a part, and so do those that differ only in their heap. */
const nameServicePart = (scenario: string): string =>
  ["updates", "kill", "crash"].includes(scenario) ? "jobs" : scenario.replace(/-(256|4096)$/, "")

const services = Array.from(Map.groupBy(serviceScenarios.keys(), nameServicePart), ([name, scenarios]): Part => ({
  name,
  commands: scenarios.map((scenario) => `npm run chaos -- service --only ${scenario}`),
  needs: [
    "root",
    "idle",
    ...name.startsWith("effect-") ? ["chromium"] : [],
    ...name === "effect-bucket" ? ["minio"] : [],
    ...name === "redis-copy" ? ["redis-server"] : []
  ]
}))

const simulations = Object.entries({ failovers: 200, replicas: 100, deployments: 100, bucket: 300, clients: 100 })
  .map(([kind, seeds]) => makePart(`sim-${kind}`, `sim --${kind} --seeds ${seeds} --from $SEED`))

const otherToolchains = [...toolchains.keys()].filter((name) => !(name in ownLayers))

const realDeployments = Object.entries({ "systemd": 60, "compose": 60, "images": 40, "power-cut": 25 })
  .map(([name, minutes]): Part => ({
    ...makePart(`deploy-real-${name}`, `deploy:check real-${name}`, "root", "debootstrap", "qemu-system-x86_64"),
    minutes
  }))

export const parts: ReadonlyArray<Part> = [
  ...extendedTests,
  makePart("extended-misuse", `test --full ${misuse}`, "idle"),
  // The gate may have run as an ordinary user.
  makeTestPart("root", rootFiles.filter((file) => !extendedFiles.includes(file))),
  ...seededTests,
  ...simulations,
  // Only a thousand seeds in one run can show that an event has become too rare.
  { ...makePart("soak-sim", "sim --seeds 1000 --from $SEED"), minutes: 60 },
  ...makeSlices(16, (i) => makePart("explore", `explore --shard ${i + 1}/16`)),
  ...targets.map(({ name }) => makePart(`fuzz-${name}`, `fuzz ${name}`)),
  ...mutants,
  ...[...releases.keys()].map((old) => makePart(`upgrade-${old}`, `mixed --old ${old}`)),
  ...chaos,
  ...services,
  { ...makeChaosPart("soak-service", "service --minutes 60 --container 512"), minutes: 65 },
  makePart("meter", `bench meter --against ${[...releases.keys()].at(-1)!} --again`, "valgrind"),
  { ...makePart("overload", "bench overload --rows client,embedded,http", "root", "idle"), minutes: 32 },
  makePart("judges", "judges", "idle", "micromamba"),
  makePart("runtimes", "runtimes"),
  makePart("toolchains", `toolchains --only ${otherToolchains.join()}`, "idle", "redis-cli"),
  makePart("own-layers", `toolchains --only ${Object.keys(ownLayers).join()}`, "idle"),
  makePart("site", "docs"),
  makePart("deploy-processes", "deploy:check processes", "root", "idle", "docker-compose", "kube-apiserver", "minio"),
  ...realDeployments
]

if (new Set(parts.map(({ name }) => name)).size < parts.length) throw new Error("two parts have the same name")
for (const name of Object.keys(seedSlices)) {
  if (!parts.some((part) => part.name === `${name}-1`)) throw new Error(`the test file of ${name} is gone`)
}

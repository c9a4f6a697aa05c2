/** The examples of a storage and a transport, copied out of the repository. */
import { repository, Violation } from "@distkv/harness"
import { cpSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { checkMixedStorages } from "../MixedStorages.ts"
import { expectText, type Project } from "../Project.ts"
import type { Rows } from "./Row.ts"

const examples = ["sqlite-storage", "counting-transport"] as const
const nodeTest = [process.execPath, "--test", "--test-reporter=tap"] as const

const copyExamples = (project: Project): void => {
  for (const name of examples) cpSync(join(repository, "examples", name), project.path(name), { recursive: true })
}

const readChanged = (project: Project, file: string, from: string, to: string): string => {
  const parts = readFileSync(project.path(file), "utf8").split(from)
  if (parts.length !== 2) throw new Violation(`${file} must contain this exactly once: ${from}`)
  return parts.join(to)
}

const checkContracts = async (project: Project): Promise<void> => {
  copyExamples(project)
  for (const name of examples) {
    const code = readChanged(project, `${name}/test.ts`, '"node:test"', '"vitest"')
    project.write(`${name}/vitest.test.ts`, code)
  }
  const compilerOptions = {
    strict: true,
    noEmit: true,
    allowImportingTsExtensions: true,
    skipLibCheck: true,
    target: "esnext",
    module: "nodenext",
    types: ["node"]
  }
  project.write("tsconfig.json", JSON.stringify({ compilerOptions }))
  await project.run([process.execPath, join(repository, "node_modules/typescript/bin/tsc"), "-p", "."])
  for (const visit of [/visit 1$/m, /visit 2$/m]) {
    await project.expect([process.execPath, "sqlite-storage/main.ts"], visit)
  }
  // The one test that is left out is that of `past.countUnsafe`.
  await project.expect([...nodeTest, "sqlite-storage/test.ts"], /# pass \d{3}\n# fail 0\n.*\n# skipped 1\n/)
  await project.expect([...nodeTest, "counting-transport/test.ts"], /# pass \d\d\n# fail 0\n.*\n# skipped 0\n/)
  await project.expect(["vitest", "run", "--maxWorkers=1"], /Files +3 passed.*\s+Tests +\d{3} passed \| 1 skipped/)
}

/** Mistakes in the storage, each under the name of the test that must fail. */
const bugs: Readonly<Record<string, readonly [file: string, from: string, to: string]>> = {
  "log: replacing entries also removes all later ones": [
    "Log.ts",
    "DELETE FROM log WHERE id >= ?",
    "DELETE FROM log WHERE id = ?"
  ],
  "log: an identity keeps its optional fields, such as the pledge": [
    "Log.ts",
    "identity.set(value)",
    "identity.set({ ...value, pledge: undefined })"
  ],
  "state: a scan includes its lower and excludes its upper bound": ["Entries.ts", "key < min", "key <= min"],
  "state: a damaged row causes StorageFailed": ["Database.ts", "throw toFailure(cause)", "return"],
  "state: an installed snapshot replaces everything": ["State.ts", '["entries", "events",', '["events",'],
  "state: entries, events and the position keep their optional fields, such as the TTL": [
    "Entries.ts",
    "pack(entry)",
    "pack({ ...entry, ttl: undefined })"
  ],
  "past: a key that comes and goes is there as it was, with two of its changes in a checkpoint": [
    "History.ts",
    "changed.set(event.key, event.entry)",
    ""
  ]
}

const checkBugs = async (project: Project): Promise<void> => {
  const runTests = (names: ReadonlyArray<string>): Promise<string> =>
    project.run([...nodeTest, `--test-name-pattern=^(${names.join("|")})`, "sqlite-storage/test.ts"])
  copyExamples(project)
  expectText(
    "the example without bugs",
    await runTests(Object.keys(bugs)),
    new RegExp(`# pass ${Object.keys(bugs).length}\n`)
  )
  for (const [name, [file, from, to]] of Object.entries(bugs)) {
    copyExamples(project)
    project.write(`sqlite-storage/${file}`, readChanged(project, `sqlite-storage/${file}`, from, to))
    const output = await runTests([name]).catch((error: Error) => error.message)
    expectText(`${file} without ${from}`, output, new RegExp(`^not ok \\d+ - ${name}[^]*: expected `, "m"))
  }
}

export const ownLayers: Rows = {
  "own-layers": {
    description:
      "the examples of a storage and a transport: their types, and their contract tests in Vitest and node:test",
    template: "own-layers",
    tools: ["@types/node@24", "vitest@5.1.2"],
    check: checkContracts
  },
  "storage-bugs": {
    description: "each bug that is planted in the SQLite example fails the contract test that names it",
    template: "own-layers",
    check: checkBugs
  },
  "mixed-storages": {
    description:
      "replicas on LMDB and SQLite exchange snapshots, and keep transactions, watches and jobs through kills",
    template: "own-layers",
    check: (project) => {
      copyExamples(project)
      return checkMixedStorages(project)
    }
  }
}

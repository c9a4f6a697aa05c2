/**
 * Opens what each release has stored: the directory of a killed node, a backup file and a bucket. If this fails, mend
 * distkv, and do not record them again. `docs/internals/formats.md` says how they are made.
 */
import { drawPort, programFile, readOutput, releases } from "@distkv/harness"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { assert, it, onTestFinished } from "vitest"
import { makeDirectory } from "../Stores.ts"
import { readContents } from "./Contents.ts"
import { anyPort, startNode } from "./Node.ts"
import { listRecordings, unpackRecording } from "./Recording.ts"
import { isAtLeast, parts, type Site } from "./Subject.ts"
import { loadSubjects, type Writers } from "./Subjects.ts"

/** With port 0, a node would take the port of the recording again. */
const drawAddress = async (): Promise<typeof anyPort> => ({ ...anyPort, port: await drawPort() })

const runProgram = (cwd: string, ...args: ReadonlyArray<string>): Promise<string> =>
  readOutput([process.execPath, programFile, ...args], { cwd })

const checkSubjects = async (site: Site, writers: Writers, isRestored: boolean): Promise<void> => {
  for (const subject of await loadSubjects(writers)) {
    for (const part of parts) await subject.check({ ...site, isRestored }, part)
  }
}

const assertOpens = async (name: string): Promise<void> => {
  const folder = makeDirectory()
  const { contents, writers } = unpackRecording(name, folder)
  await runProgram(folder, "verify", "--data-dir", "node")
  const bucket = join(folder, "bucket")
  const node = await startNode(writers.state, {
    dataDir: join(folder, "node"),
    raft: await drawAddress(),
    // A recording with the time of its store's clock would lose keys as it gets older.
    countDowntime: !isAtLeast(name, "0.10.0"),
    backup: existsSync(bucket) ? pathToFileURL(bucket).href : undefined
  })
  onTestFinished(node.close)
  const found = await readContents(node, contents)
  assert.deepStrictEqual({ ...found, revision: contents.revision }, contents)
  assert.isAtLeast(found.revision, contents.revision)
  await checkSubjects(node, writers, false)
}

const assertRestores = async (name: string, source: "backup" | "bucket"): Promise<void> => {
  const folder = makeDirectory()
  const { contents, writers } = unpackRecording(name, folder)
  const [dataDir, raft] = [join(folder, "restored"), await drawAddress()]
  const from = source === "backup" ? source : pathToFileURL(join(folder, source)).href
  // Otherwise the result would depend on the age of the recording.
  await runProgram(folder, "restore", from, "--keep-ttls", "--data-dir", dataDir, "--raft", `${raft.host}:${raft.port}`)
  const node = await startNode(writers.state, { dataDir, raft })
  onTestFinished(node.close)
  const { keys, leases, revision } = await readContents(node, null)
  assert.deepStrictEqual({ keys, leases }, { keys: contents.keys, leases: [] })
  assert.isAbove(revision, contents.revision)
  // The first three releases restored at the clock in microseconds, and may have done so with this backup.
  assert.strictEqual(revision > 1e15, !node.has("0.4.0"), `the first revision is ${revision}`)
  await checkSubjects(node, writers, true)
}

const withBuckets = listRecordings().filter((name) => isAtLeast(name, "0.4.0"))

it("each release has a recording", () => {
  assert.includeMembers([...listRecordings()], [...releases.keys()])
})

it.each(listRecordings())("the directory of a killed node of %s opens whole", (name) => assertOpens(name))

it.each(listRecordings())("a backup of %s is restored whole", (name) => assertRestores(name, "backup"))

it.each(withBuckets)("a bucket of %s is restored whole", (name) => assertRestores(name, "bucket"))

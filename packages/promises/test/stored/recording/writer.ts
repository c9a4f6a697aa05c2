/**
 * One step of a recording, on the code of a release: `writer.ts STEP FOLDER STATE_RELEASE LOG_RELEASE`. It prints a
 * line when it is done, and waits to be killed.
 */
import { Duration, Stream } from "effect"
import assert from "node:assert/strict"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { pathToFileURL } from "node:url"
import { readContents } from "../Contents.ts"
import { startNode } from "../Node.ts"
import { isAtLeast, type Part, type Site } from "../Subject.ts"
import { loadSubjects } from "../Subjects.ts"

const [step, folder, state, log] = process.argv.slice(2) as [string, string, string, string]
const node = { dataDir: join(folder, "node"), nodeId: "n1", storage: { segmentBytes: 2 ** 20 } }

const writePart = async (site: Site, part: Part): Promise<void> => {
  for (const subject of await loadSubjects({ state, log })) await subject.write(site, part)
}

/** A backup begins with a checkpoint. */
const readBackup = async ({ kv, run }: Site): Promise<Buffer> =>
  Buffer.concat(await run(Stream.runCollect(kv.snapshot({ timeout: Duration.minutes(1) }))))

const countCheckpoints = async ({ kv, run }: Site): Promise<number> => (await run(kv.metrics)).checkpoints

/**
 * A bucket's first snapshot asks for checkpoints, and the node looks for such a request each six seconds. This waits
 * until none is left, and returns the number of checkpoints.
 */
const awaitCalm = async (site: Site): Promise<number> => {
  const before = await countCheckpoints(site)
  await site.run(site.kv.set("calm", ""))
  await sleep(8000)
  return await countCheckpoints(site) === before ? before : await awaitCalm(site)
}

const writeState = async (): Promise<void> => {
  const site = await startNode(state, { ...node, bootstrap: true })
  await writePart(site, "state")
  await readBackup(site)
}

const writeLog = async (): Promise<void> => {
  const bucket = join(folder, "bucket")
  const hasBucket = isAtLeast(state, "0.4.0")
  if (hasBucket) mkdirSync(bucket)
  const site = await startNode(state, {
    ...node,
    ...hasBucket && { backup: pathToFileURL(bucket).href },
    settings: { checkpointInterval: Duration.minutes(1) }
  })
  const checkpoints = hasBucket ? await awaitCalm(site) : await countCheckpoints(site)
  await writePart(site, "log")
  // The bucket gets a record each second. The test of a recording fails if the last one is missing.
  if (hasBucket) await sleep(2500)
  writeFileSync(join(folder, "contents.json"), JSON.stringify(await readContents(site)))
  assert.equal(await countCheckpoints(site), checkpoints, "the second part is only in the log")
  if (state !== log) assert.equal((await site.run(site.kv.status)).upgrade?.rollbackTo, state)
}

const writeBackup = async (): Promise<void> =>
  writeFileSync(join(folder, "backup"), await readBackup(await startNode(state, node)))

await { state: writeState, log: writeLog, backup: writeBackup }[step]!()
process.stdout.write("done\n")

/** Lets installed releases write all subjects, kills them, and saves what they leave. */
import { end, isAlive, start, until } from "@distkv/harness"
import assert from "node:assert/strict"
import { globSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs"
import { hostname, tmpdir } from "node:os"
import { join, sep } from "node:path"
import { pathToFileURL } from "node:url"
import { saveRecording } from "../Recording.ts"
import type { Writers } from "../Subjects.ts"

/** The other files of a node are secrets, or locks that name its process. */
const nodeFiles = "node/{identity.json,mark,state.mdb,log/*}"

const readFiles = (folder: string, pattern: string): ReadonlyArray<readonly [string, Buffer]> =>
  globSync(pattern, { cwd: folder }).toSorted().filter((path) => statSync(join(folder, path)).isFile())
    .map((path) => [path.replaceAll(sep, "/"), readFileSync(join(folder, path))])

const runStep = async (step: string, root: string, folder: string, { log, state }: Writers): Promise<void> => {
  const hook = pathToFileURL(join(import.meta.dirname, "useRelease.ts")).href
  const output = join(folder, `${step}.log`)
  const writer = [process.execPath, "--import", hook, join(import.meta.dirname, "writer.ts")] as const
  const child = start([...writer, step, folder, state, log], output, { cwd: folder, env: { RELEASE_ROOT: root } })
  const isDone = (): boolean => /^done$/m.test(readFileSync(output, "utf8"))
  try {
    await until(`the step ${step}`, 300_000, () => isDone() || !isAlive(child) || undefined)
  } finally {
    await end(child)
  }
  assert(isDone(), readFileSync(output, "utf8"))
}

/** `roots` has the checkout of each writer. Returns the path of the recording. */
export const record = async (writers: Writers, roots: Writers): Promise<string> => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-recording-"))
  try {
    await runStep("state", roots.state, folder, writers)
    await runStep("log", roots.log, folder, writers)
    const killed = [...readFiles(folder, nodeFiles), ...readFiles(folder, "bucket/**")]
    await runStep("backup", roots.log, folder, writers)
    const files = new Map([...killed, ...readFiles(folder, "backup")])
    for (const [path, bytes] of files) {
      for (const text of [folder, roots.state, roots.log, import.meta.dirname, `"${hostname()}"`]) {
        assert(!bytes.includes(text), `${path} contains ${text}`)
      }
    }
    return saveRecording({ writers, files, contents: JSON.parse(readFileSync(join(folder, "contents.json"), "utf8")) })
  } finally {
    rmSync(folder, { recursive: true })
  }
}

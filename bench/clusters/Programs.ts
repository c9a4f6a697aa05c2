/** The programs that benchmarks run: those of this checkout, or of another commit. */
import { checkOut, heapFlags, programFile, repository, spawnChild } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { cpSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath, pathToFileURL } from "node:url"

/** Starts a script of the benchmarks with an IPC channel. Its standard output goes to standard error. */
export const startScript = (
  file: URL,
  args: ReadonlyArray<string>,
  env: Readonly<Record<string, string>> = {}
): ChildProcess =>
  spawnChild([process.execPath, ...process.execArgv, ...heapFlags, fileURLToPath(file), ...args], {
    stdio: ["ignore", 2, 2, "ipc"],
    env: { ...process.env, ...env }
  })

export interface Programs {
  readonly server: string
  readonly service: URL
}

export const ownPrograms: Programs = { server: programFile, service: new URL("service.ts", import.meta.url) }

/** `service.ts` and the files that it loads. They may import only packages that the benchmarks of 0.1.0 have. */
const serviceFiles = ["clusters/service.ts", "load/Callers.ts", "load/Percentiles.ts", "Contender.ts"]

/** Installs another commit. It gets this checkout's service, so that both run the same load on their own packages. */
export const installPrograms = (revision: string): { readonly programs: Programs; readonly remove: () => void } => {
  const { program, remove, root } = checkOut(revision)
  for (const file of serviceFiles) cpSync(join(repository, "bench", file), join(root, "bench", file))
  const service = pathToFileURL(join(root, "bench", "clusters", "service.ts"))
  return { programs: { server: program, service }, remove }
}

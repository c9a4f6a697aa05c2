/** Bundles the service, as its deployment would. From the sources, each start takes seconds of processor time. */
import { repository } from "@distkv/harness"
import { symlinkSync } from "node:fs"
import { join } from "node:path"
import { build } from "rolldown"

/** Writes the bundle into the directory, and returns its file. */
export const bundleService = async (directory: string): Promise<string> => {
  const file = join(directory, "service.mjs")
  await build({
    input: join(import.meta.dirname, "service.ts"),
    platform: "node",
    external: ["lmdb", "ssh2"],
    logLevel: "warn",
    output: { file, format: "esm", codeSplitting: false }
  })
  symlinkSync(join(repository, "node_modules"), join(directory, "node_modules"))
  return file
}

/** Bundles the service, as its deployment would. From the sources, each start takes seconds of processor time. */
import { repository } from "@distkv/harness"
import { symlinkSync } from "node:fs"
import { join } from "node:path"
import { build } from "rolldown"

/** Writes the bundle into the directory, beside one for `thread: true`, and returns its file. */
export const bundleService = async (
  directory: string,
  service: string = join(import.meta.dirname, "service.ts")
): Promise<string> => {
  const file = join(directory, "service.mjs")
  const thread = join(repository, "packages", "server", "src", "thread", "NodeThreadMain.ts")
  for (const [input, output] of [[service, file], [thread, join(directory, "NodeThreadMain.mjs")]] as const) {
    await build({
      input,
      platform: "node",
      external: ["lmdb", "ssh2"],
      logLevel: "warn",
      output: { file: output, format: "esm", codeSplitting: false }
    })
  }
  symlinkSync(join(repository, "node_modules"), join(directory, "node_modules"))
  return file
}

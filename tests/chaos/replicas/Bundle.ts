/** Bundles the service, as its deployment would. From the sources, each start takes seconds of processor time. */
import { repository } from "@distkv/harness"
import { symlinkSync } from "node:fs"
import { join } from "node:path"
import { build } from "rolldown"

/** Writes the bundle into the directory, beside those of the node's and of Redis' thread, and returns its file. */
export const bundleService = async (
  directory: string,
  service: string = join(import.meta.dirname, "service.ts")
): Promise<string> => {
  const file = join(directory, "service.mjs")
  const programs = [
    [service, file],
    [join(repository, "packages/server/src/thread/NodeThreadMain.ts"), join(directory, "NodeThreadMain.mjs")],
    [join(repository, "packages/redis/src/execution/RedisThreadMain.ts"), join(directory, "RedisThreadMain.js")]
  ] as const
  for (const [input, output] of programs) {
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

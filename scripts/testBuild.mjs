/**
 * Bundles what the tests' processes and threads load most often, so that they start in half the time. The result is a
 * package with the entry points `promises` and `register` of `distkv`, and with the programs of both threads.
 *
 * It lies inside the checkout, where it finds LMDB, ssh2 and Lua, but too deep to count as a package of the workspace.
 */
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { build } from "rolldown"
import { replace } from "./bundling/redis.mjs"
import { pageModule } from "./dashboard.mjs"
import { root } from "./published.mjs"

const dir = join(root, "tests", "dist", "distkv")

await build({
  cwd: join(root, "packages"),
  input: [
    "distkv/src/promises.ts",
    "distkv/src/register.ts",
    "server/src/thread/NodeThreadMain.ts",
    "redis/src/execution/RedisThreadMain.ts"
  ],
  platform: "node",
  external: ["lmdb", "ssh2"],
  // Otherwise shared code may move into the entry of a thread, which starts working when it is loaded.
  preserveEntrySignatures: "strict",
  plugins: [replace(/[\\/]DashboardPage\.ts$/, pageModule)],
  logLevel: "warn",
  output: { dir, cleanDir: true, comments: false }
})
writeFileSync(
  join(dir, "package.json"),
  JSON.stringify({ type: "module", exports: { "./promises": "./promises.js", "./register": "./register.js" } })
)

/**
 * Bundles the program into `packages/server/dist`, so that a command starts in 0.1 s. The two packages with native code
 * stay outside. Code that only some commands need goes into separate chunks.
 *
 * `packages/server/bin/distkv.mjs` runs the bundle if it is newer than every source.
 *
 *   node scripts/bundle.mjs [DIRECTORY]     default: packages/server/dist
 */
import { mkdirSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs"
import { dirname, join, resolve } from "node:path"
import { fileURLToPath } from "node:url"
import { build } from "rolldown"
import { collectLicences } from "./bundling/licences.mjs"
import { luaFile, redisThread } from "./bundling/redis.mjs"
import { pageModule } from "./dashboard.mjs"

const server = join(dirname(fileURLToPath(import.meta.url)), "..", "packages", "server")
const dist = resolve(process.argv[2] ?? join(server, "dist"))
const entry = join(dist, "distkv.bundle.mjs")
const chunks = join(dist, "bundle")
/** Each run builds in its own directory, so that concurrent runs do not mix their files. */
const building = `${chunks}.${process.pid}`
process.once("exit", () => rmSync(building, { force: true, recursive: true }))

/** Retries if a concurrent run puts its chunks there first. */
const replaceChunks = () => {
  for (;;) {
    rmSync(chunks, { force: true, recursive: true })
    try {
      return renameSync(building, chunks)
    } catch (error) {
      const { code } = /** @type {NodeJS.ErrnoException} */ (error)
      if (code !== "ENOTEMPTY" && code !== "EEXIST") throw error
    }
  }
}

const began = new Date()
mkdirSync(dist, { recursive: true })
rmSync(building, { force: true, recursive: true })
const { output } = await build({
  input: { program: join(server, "src", "main.ts") },
  platform: "node",
  external: ["lmdb", "ssh2"],
  // Without this addon, ws masks each byte by itself.
  resolve: { alias: { bufferutil: join(server, "..", "promises", "src", "bundled", "Masks.ts") } },
  plugins: [
    { name: "dashboard", load: { filter: { id: /[\\/]DashboardPage\.ts$/ }, handler: pageModule } },
    redisThread
  ],
  logLevel: "warn",
  output: {
    dir: building,
    format: "esm",
    minify: true,
    entryFileNames: "[name].mjs",
    chunkFileNames: "[name]-[hash].mjs"
  }
})
writeFileSync(join(building, "LICENSES.txt"), collectLicences(output, [luaFile]))
// The entry is removed first and written last, so that a concurrent start finds a complete bundle or none.
rmSync(entry, { force: true })
replaceChunks()
writeFileSync(entry, `import "./bundle/program.mjs"\n`)
// Backdates the bundle, so that a source that changed during the build counts as newer.
utimesSync(entry, began, began)

/**
 * The definition of the tests. Vitest 5 does not look for this file by itself: `vitest.config.ts` leads here, and the
 * commands name it with `--config vitest.workspace.ts`.
 *
 * Two files run at a time (each project says so: it does not inherit it). Those of core and server share a process,
 * since loading the program took longer than testing it.
 */
import { fileURLToPath } from "node:url"
import { defineConfig } from "vitest/config"

// Tests start hundreds of processes from the sources, and each would strip their types and compile them again.
process.env["NODE_COMPILE_CACHE"] ??= fileURLToPath(new URL("node_modules/.cache/node", import.meta.url))

export default defineConfig({
  test: { projects: ["packages/*", "examples", "chaos", "harness", "reference", "scripts"] }
})

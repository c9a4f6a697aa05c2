import { defineConfig } from "vitest/config"

/** `npm run toolchains` runs these tests again, on the bundle of an installed package. */
const bundle = process.env["PROMISES_BUNDLE"]
const index = /^(?:(?:\.\.\/)+src\/index\.ts|@distkv\/promises)$/

export default defineConfig({
  resolve: { alias: bundle === undefined ? [] : [{ find: index, replacement: bundle }] },
  test: {
    name: "promises",
    include: ["test/**/*.test.ts"],
    setupFiles: "../../tests/harness/useBuiltThreads.ts",
    maxWorkers: 3,
    // The files share processes, and Node loads the sources itself: loading takes longer than most tests.
    isolate: false,
    server: { deps: { external: [/\/packages\/[\w-]+\/src\//] } },
    testTimeout: 120_000,
    hookTimeout: 120_000
  }
})

import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "storage-lmdb",
    include: ["test/**/*.test.ts"],
    globalSetup: "test/bundleChildren.ts",
    maxWorkers: 3,
    isolate: false,
    // Node loads the sources itself: they run faster without Vite's getters around imports.
    server: { deps: { external: [/\/packages\/[\w-]+\/src\//] } },
    testTimeout: 120_000,
    hookTimeout: 120_000
  }
})

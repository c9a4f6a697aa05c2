import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "server",
    include: ["test/**/*.test.ts"],
    setupFiles: "../../tests/harness/useBuiltThreads.ts",
    globalSetup: "test/dashboard/Chromium.ts",
    testTimeout: 120_000,
    hookTimeout: 60_000,
    // Node loads the sources itself: they run faster without Vite's getters around imports.
    server: { deps: { external: [/\/packages\/[\w-]+\/src\//] } },
    maxWorkers: 3,
    isolate: false
  }
})

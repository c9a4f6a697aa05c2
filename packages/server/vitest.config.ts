import { fileURLToPath } from "node:url"
import { defineConfig } from "vitest/config"

export default defineConfig({
  // The programs of the releases import `@distkv/core` as it is packed. `test/tsconfig.json` has the same for types.
  resolve: {
    alias: [
      { find: /^@distkv\/core$/, replacement: fileURLToPath(new URL("test/released/core.ts", import.meta.url)) },
      { find: "@distkv/core/testing", replacement: "@distkv/simulator" }
    ]
  },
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

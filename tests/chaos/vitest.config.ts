import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "chaos",
    include: ["**/*.test.ts"],
    isolate: false,
    // Node loads the sources itself: they run faster without Vite's getters around imports.
    server: { deps: { external: [/\/packages\/[\w-]+\/src\//] } },
    testTimeout: 120_000,
    maxWorkers: 3
  }
})

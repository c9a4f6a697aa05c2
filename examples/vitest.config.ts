import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "examples",
    include: ["**/*.test.ts"],
    maxWorkers: 3,
    isolate: false,
    // Node loads the sources itself: they run faster without Vite's getters around imports.
    server: { deps: { external: [/\/packages\/[\w-]+\/src\//] } },
    testTimeout: 180_000
  }
})

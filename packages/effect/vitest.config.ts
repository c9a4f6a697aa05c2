import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "effect",
    include: ["test/**/*.test.ts"],
    maxWorkers: 2,
    sequence: { groupOrder: 1 },
    isolate: false,
    // Most objects of a simulation die young, so a larger young generation saves time.
    execArgv: ["--max-semi-space-size=64"],
    // Node loads the sources itself: they run faster without Vite's getters around imports.
    server: { deps: { external: [/\/packages\/[\w-]+\/src\//] } },
    testTimeout: 120_000,
    hookTimeout: 120_000
  }
})

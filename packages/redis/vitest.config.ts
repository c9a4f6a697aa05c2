import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "redis",
    include: ["test/**/*.test.ts"],
    maxWorkers: 3,
    // The files share processes, and Node loads the sources itself: loading takes longer than most tests.
    isolate: false,
    server: { deps: { external: [/\/packages\/[\w-]+\/src\//] } },
    testTimeout: 120_000
  }
})

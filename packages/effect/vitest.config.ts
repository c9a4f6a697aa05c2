import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "effect",
    include: ["test/**/*.test.ts"],
    maxWorkers: 2,
    isolate: false,
    testTimeout: 120_000,
    hookTimeout: 120_000
  }
})

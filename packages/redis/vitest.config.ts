import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "redis",
    include: ["test/**/*.test.ts"],
    maxWorkers: 3,
    testTimeout: 30_000
  }
})

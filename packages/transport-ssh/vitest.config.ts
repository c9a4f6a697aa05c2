import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "transport-ssh",
    include: ["test/**/*.test.ts"],
    maxWorkers: 3,
    testTimeout: 30_000,
    hookTimeout: 30_000
  }
})

import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "client",
    include: ["test/**/*.test.ts"],
    testTimeout: 30_000,
    maxWorkers: 3
  }
})

import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "full",
    include: ["{full,fuzz,mutants}/*.test.ts"],
    testTimeout: 300_000,
    maxWorkers: 3
  }
})

import { defineConfig } from "vitest/config"

/** It builds the program again, so it comes after all tests that run the program. */
export default defineConfig({
  test: {
    name: "distkv",
    include: ["test/**/*.test.ts"],
    testTimeout: 600_000,
    hookTimeout: 600_000,
    maxWorkers: 2,
    sequence: { groupOrder: 1 }
  }
})

import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "reference",
    include: ["*.test.ts"],
    hookTimeout: 120_000,
    maxWorkers: 3
  }
})

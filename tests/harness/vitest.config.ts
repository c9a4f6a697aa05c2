import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "harness",
    include: ["**/*.test.ts"],
    maxWorkers: 3
  }
})

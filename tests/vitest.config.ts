import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    name: "full",
    include: ["{full,fuzz}/*.test.ts"],
    maxWorkers: 3
  }
})

/** The Vitest project of a package whose tests mostly simulate. */
import { defineConfig, type ViteUserConfig } from "vitest/config"

/**
 * No test has a limit of real time: simulated runs end by their own clock and calls by their deadlines, and a slow or
 * busy machine must not change what a test says.
 */
export const defineSimulatingProject = (name: string): ViteUserConfig =>
  defineConfig({
    test: {
      name,
      include: ["test/**/*.test.ts"],
      maxWorkers: 2,
      sequence: { groupOrder: 1 },
      isolate: false,
      // Most objects of a simulation die young, so a larger young generation saves time.
      execArgv: ["--max-semi-space-size=64"],
      // Node loads the sources itself: simulations run faster without Vite's getters around imports.
      server: { deps: { external: [/\/packages\/[\w-]+\/src\//] } },
      testTimeout: 0
    }
  })

/** `explore` in the test runners. Each command must also end by itself. */
import { existsSync } from "node:fs"
import { expectText } from "../Project.ts"
import type { Rows } from "./Row.ts"
import { nodeTool, oldestNode, otherNode } from "./Runtimes.ts"

export const exploring: Rows = {
  "explore": {
    description: "explore in Jest, Vitest and node:test, on Node 22, and its types, in a project without Effect",
    template: "explore",
    tools: [nodeTool(oldestNode)],
    isAlone: true,
    check: async (project) => {
      expectText("the search for Effect", String(existsSync(project.path("node_modules", "effect"))), "false")
      await project.expect([process.execPath, "--test", "--test-reporter=tap", "node.mjs"], /# pass 5/)
      await project.expect([otherNode(project), "node.mjs"], /pass 5/)
      await project.expect(["jest", "--json", "jest.test.js"], /"numPassedTests":5,/)
      await project.expect(["vitest", "run", "vitest.test.mjs"], /Tests +5 passed/)
      // Those commands find the older Node first, on which `program` refuses.
      const [jest, vitest] = ["node_modules/jest/bin/jest.js", "node_modules/vitest/vitest.mjs"]
      await project.expect([process.execPath, jest, "--json", "jest.test.js", "-t", "program"], /"numPassedTests":2,/)
      await project.expect([process.execPath, vitest, "run", "vitest.test.mjs", "-t", "program"], /Tests +2 passed/)
      await project.run([
        "tsc",
        "--noEmit",
        "--strict",
        "--module",
        "nodenext",
        "--types",
        "node",
        "--skipLibCheck",
        "types.mts"
      ])
    }
  },
  "explore-effect": {
    description: "explore under it.effect of @effect/vitest",
    template: "explore-effect",
    tools: ["@effect/vitest@4.2.1", "vitest@5.1.2"],
    check: (project) => project.expect(["vitest", "run"], /Tests +2 passed/)
  }
}

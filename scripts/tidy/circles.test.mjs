import { assert, it } from "vitest"
import { checkPackageCircles } from "./circles.mjs"

it("finds a circle through several packages, and allows imports within one", () => {
  const arrows = {
    "core/raft": ["core/store"],
    jobs: ["@distkv/core/internal"],
    server: ["@distkv/jobs"],
    promises: ["@distkv/server"]
  }
  assert.deepStrictEqual(checkPackageCircles(arrows), [])
  const problems = checkPackageCircles({ ...arrows, "core/store": ["@distkv/server/internal"] })
  assert.deepStrictEqual(problems.map(({ message }) => message.split(" ")[0]), ["jobs", "server", "core"])
})

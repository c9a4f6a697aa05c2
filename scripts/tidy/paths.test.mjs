import { assert, describe, it } from "vitest"
import { checkFolderSizes, checkGlobs, checkMentionedPaths, maxFilesInFolder, Tree } from "./paths.mjs"

const tree = new Tree(["packages/core/src/raft/rules/Quorum.ts", "docs/start/effect.md", "scripts/check.mjs"])

/** @param {string} path @param {string} text */
const findMissing = (path, text) =>
  checkMentionedPaths(tree, { path, text }).map(({ message }) => message.split(" ")[0])

describe("the check of patterns", () => {
  it("fails for each folder that is gone", () => {
    const problems = checkGlobs(tree, "config", ["packages/*/src/**", "packages/core/src/{rules,raft/rules}/**"])
    assert.deepStrictEqual(problems, [{ path: "config", message: "packages/core/src/rules/** matches no file" }])
  })
})

describe("the check of mentioned paths", () => {
  it("accepts full, shortened and relative paths", () => {
    const text = "`packages/core/src/raft/`, `rules/Quorum.ts`, `Quorum.ts` and `../../scripts/check.mjs`"
    assert.deepStrictEqual(findMissing("docs/start/effect.md", text), [])
  })

  it("ignores keys, routes, generated files and the reader's files", () => {
    const text = "`shop/page`, `/v1/kv`, `bench/results/NAME.json`, `node_modules/effect/AGENTS.md`, `app.ts`"
    assert.deepStrictEqual(findMissing("docs/start/effect.md", text), [])
  })

  it("finds moved files in documents, comments and scripts", () => {
    const text = "`packages/core/src/rules`, `src/Quorum.ts`, `Gone.ts`"
    const missing = ["packages/core/src/rules", "src/Quorum.ts", "Gone.ts"]
    assert.deepStrictEqual(findMissing("docs/start/effect.md", text), missing)
    assert.deepStrictEqual(findMissing("bench/main.ts", `/** ${text} */\nconst name = \`Other.ts\``), missing)
    assert.deepStrictEqual(findMissing("scripts/check.mjs", `run("scripts/gone.mjs")`), ["scripts/gone.mjs"])
  })
})

describe("the check of folder sizes", () => {
  /** @param {string} folder @param {number} length */
  const fill = (folder, length) => Array.from({ length }, (_, i) => `packages/core/${folder}/${i}.ts`)

  it("limits each folder of the product, but not those of tests", () => {
    const over = maxFilesInFolder + 1
    const files = [...fill("src", over - 1), ...fill("src/a", over), ...fill("test", over)]
    const problems = checkFolderSizes(new Tree(files))
    assert.deepStrictEqual(problems.map(({ path }) => path), ["packages/core/src/a"])
  })
})

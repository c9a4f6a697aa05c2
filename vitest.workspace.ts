/**
 * The definition of the tests. Vitest 5 does not look for this file by itself: `vitest.config.ts` leads here, and the
 * commands name it with `--config vitest.workspace.ts`.
 *
 * Files named `*.slow.test.ts` are the second tier, and `*.long.test.ts` belong to the queue. `scripts/check.mjs`
 * selects a tier; vitest alone runs all files.
 *
 * The projects run in two groups, sized for two cores. Each project sets its group and `maxWorkers`: they are not
 * inherited.
 *
 * - The first group often waits for processes, sockets and disks, so three files run at a time.
 * - The second (core, jobs, backup, simulator, effect and distkv) keeps the processor busy, so two files run at a time.
 *   Its tests must not run the checkout's program, because distkv deletes the bundle and builds it again.
 *
 * The files of most projects share processes, since loading the program takes longer than most tests. So a test must
 * undo what it changes in its process, and cannot use `vi.mock`.
 */
import { fileURLToPath } from "node:url"
import { defineConfig } from "vitest/config"
import { BaseSequencer, type TestSpecification } from "vitest/node"

// Tests start hundreds of processes from the sources, and each would strip their types and compile them again.
process.env["NODE_COMPILE_CACHE"] ??= fileURLToPath(new URL("node_modules/.cache/node", import.meta.url))

const longFiles = /[\\/](Seeds|Installed)(\.slow)?\.test\.ts$/

/** Starts the longest files first in their group. In a clean clone, vitest can only guess from their sizes. */
class LongFilesFirst extends BaseSequencer {
  override async sort(files: Array<TestSpecification>): Promise<Array<TestSpecification>> {
    const rank = ({ moduleId }: TestSpecification): number => longFiles.test(moduleId) ? 0 : 1
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b))
  }
}

export default defineConfig({
  test: {
    projects: ["packages/*", "examples", "tests", "tests/chaos", "tests/harness", "scripts/reference", "scripts"],
    sequence: { sequencer: LongFilesFirst }
  }
})

// A reporter for vitest that names the slowest files, so that one in the wrong tier is noticed.
import { relative } from "node:path"

/** @import { Reporter, TestModule } from "vitest/node" */

const shown = 10

/** @implements {Reporter} */
export default class SlowestFiles {
  /** @param {ReadonlyArray<TestModule>} modules */
  onTestRunEnd(modules) {
    if (modules.length <= shown) return
    const files = modules.map((module) => ({ file: relative(".", module.moduleId), ms: module.diagnostic().duration }))
    console.log("The slowest files:")
    for (const { file, ms } of files.toSorted((a, b) => b.ms - a.ms).slice(0, shown)) {
      console.log(`${(ms / 1000).toFixed(1).padStart(8)} s  ${file}`)
    }
  }
}

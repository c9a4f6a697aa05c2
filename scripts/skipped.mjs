// A reporter for vitest that names each reason for skipped tests once, at the end of the run.
//
// Vitest keeps the note of `skip(note)`, but not the condition of `runIf` or `skipIf`. So that is read from the test's
// source, which needs `--includeTaskLocation`. A note or condition that the table lacks is printed as it is.
import { readFileSync } from "node:fs"
import { relative } from "node:path"

/** @import { Reporter, TestCase, TestModule, TestSuite, Vitest } from "vitest/node" */

const noReason = "no reason is given"
const longForms = /\bisFull\b|\bisWanted\b|^a long form$/

/**
 * Words of conditions and notes, and what they mean. The first match counts.
 * @type {ReadonlyArray<readonly [RegExp, string]>}
 */
const reasons = [
  [longForms, "they are long forms, which `npm test -- --full` runs"],
  [/\bhasPromtool\b/, "promtool is not on the PATH. It comes with Prometheus, and `bash .ci/run` fetches it"],
  [
    /\bhasRedisServer\b/,
    "redis-server 7.0.15 is not on the PATH. On Debian 12 and Ubuntu 24.04, `bash .ci/run` fetches it"
  ],
  [/\bchromiumFile\b/, "Chromium is neither installed nor named by DISTKV_CHROMIUM"],
  [/\betcdProgram\b/, "DISTKV_ETCD names no etcd. `npm run judges -- twin` sets it"],
  [/\bhasHistories\b/, "DISTKV_PORCUPINE_KV names no folder with the recorded histories of the checker Porcupine"],
  [/\bhasSsh\b|\bhasKeygen\b|no ssh(-keygen)?$/, "OpenSSH's ssh or ssh-keygen is not on the PATH"],
  [/\bhasPrlimit\b/, "prlimit is not on the PATH"],
  [/\bhasContainers\b|\bhasOwnPids\b/, "unshare cannot create namespaces here"],
  [/\bhasIpv6\b/, "loopback has no IPv6 address"],
  [/\bioCounters\b/, "the kernel does not count the writes of a thread"],
  [/\bisRoot\b|\bgetuid\b|^only root\b/, "they need root"],
  [/\bisLinux\b|\bprocess\.platform\b/, "they need another operating system"]
]

/**
 * The reason for a note or a condition. While the long forms run, they are not the reason.
 * @param {string} text
 * @param {boolean} isFull
 */
export const explain = (text, isFull) =>
  reasons.find(([words]) => words.test(text) && !(isFull && words === longForms))?.[1] ?? text

/**
 * The code that skips the test or suite whose call is on this line.
 * @param {string} source
 * @param {number} line
 */
export const findCondition = (source, line) => {
  const start = source.split("\n").slice(0, line).findLast((text) => /^\s*(it|test|describe)\b/.test(text)) ?? ""
  return /(runIf|skipIf)\(.*?\)(?=[.(])|\bskip: [^}]*/.exec(start)?.[0].trim() ?? noReason
}

/**
 * The conditions of the skipped suites around a test, from the outside in, and then its own.
 * @param {TestCase | TestSuite} task
 * @returns {Array<string>}
 */
const listConditions = ({ location, module, options, parent }) => [
  ...parent.type === "suite" ? listConditions(parent) : [],
  ...options.mode === "run" ? [] : [findCondition(readFileSync(module.moduleId, "utf8"), location?.line ?? 0)]
]

/** @param {TestCase} test */
const findReason = (test) => {
  const result = test.result()
  const conditions = listConditions(test)
  const note = result.state === "skipped" ? result.note : undefined
  const text = note ?? conditions.find((one) => one !== noReason) ?? conditions[0] ?? "a hook before them failed"
  return explain(text, process.env["DISTKV_TESTS"] === "full")
}

/** @implements {Reporter} */
export default class SkippedTests {
  /**
   * The pattern of `-t`. Vitest also counts the tests that it leaves out as skipped.
   * @type {RegExp | undefined}
   */
  pattern

  /** @param {Vitest} vitest */
  onInit({ config }) {
    this.pattern = config.testNamePattern
  }

  /** @param {ReadonlyArray<TestModule>} modules */
  onTestRunEnd(modules) {
    const skipped = modules.flatMap((module) => [...module.children.allTests("skipped")])
      .filter(({ fullName }) => this.pattern?.test(fullName) ?? true)
    for (const [reason, tests] of Map.groupBy(skipped, findReason)) {
      console.log(`Skipped (${tests.length}), because ${reason}:`)
      for (const file of new Set(tests.map(({ module }) => relative(".", module.moduleId)))) console.log(`  ${file}`)
    }
  }
}

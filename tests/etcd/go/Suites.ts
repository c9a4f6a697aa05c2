/** etcd's own Go tests, unchanged. Each runs in a process of its own, so that a panic ends only that one. */
import { describeError, start } from "@distkv/harness"
import { once } from "node:events"
import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import type { Judge, Trial } from "../Judge.ts"
import { buildTests, type Built } from "./Build.ts"
import { withControl } from "./Control.ts"
import { type Exception, exceptions } from "./Exceptions.ts"

interface Suite {
  readonly name: string
  readonly about: string
  readonly goPackage: string
  /** The test files that are run. */
  readonly files: RegExp
}

const listTests = (sources: string, files: RegExp): ReadonlyArray<string> =>
  readdirSync(sources).filter((file) => file.endsWith("_test.go") && files.test(file)).flatMap((file) =>
    readFileSync(join(sources, file), "utf8").match(/(?<=^func )(Test(?!Main\b)|Example)\w+/gm) ?? []
  )

interface Outcome {
  readonly passed: boolean
  readonly output: string
}

const runTest = ({ product }: Trial, { program }: Built, test: string, folder: string): Promise<Outcome> =>
  withControl(product, folder, async (url) => {
    mkdirSync(folder)
    const log = join(folder, "test.log")
    const child = start([program, "-test.v", "-test.timeout=8m", `-test.run=^${test}$`], log, {
      env: { JUDGE_CONTROL: url },
      ipc: false
    })
    await once(child, "exit")
    const output = readFileSync(log, "utf8")
    // The exit status would also count the goroutines of a client that is still closing.
    return { passed: output.includes(`--- PASS: ${test} `), output }
  }).catch((error: unknown) => ({ passed: false, output: describeError(error) }))

/** The lines of the test itself, without the client's warnings and the stacks of goroutines. */
const excerpt = (output: string): string =>
  (output.split(/^(?:goroutine \d+|Too many goroutines)/m)[0] ?? "").split("\n").filter((line) =>
    !/^(\{"level"|=== RUN|FAIL$|$)/.test(line)
  )
    .slice(-12).map((line) => line.slice(0, 500)).join("\n")

const record = ({ score }: Trial, test: string, { output, passed }: Outcome, exception?: Exception): void => {
  if (passed) {
    score.pass(test)
    if (exception !== undefined) score.note("note", `${test} passes, although it is listed: ${exception.reason}`)
  } else if (exception?.output.test(output) === true) {
    score.note("known", `${test}: ${exception.reason}`)
  } else {
    score.fail(test, excerpt(output))
  }
}

const defineSuite = ({ about, files, goPackage, name }: Suite): Judge => ({
  name,
  about,
  install: async () => void await buildTests(name, goPackage),
  run: async (trial) => {
    const built = await buildTests(name, goPackage)
    for (const test of listTests(built.sources, files).filter((one) => trial.only.test(one))) {
      const folder = join(trial.folder, test)
      const failedBefore = trial.score.failed
      const exception = exceptions.find(({ difference, tests }) =>
        tests.includes(test) && (difference === undefined || trial.product.name === "distkv")
      )
      record(trial, test, await runTest(trial, built, test, folder), exception)
      if (trial.score.failed === failedBefore) rmSync(folder, { recursive: true })
    }
  }
})

export const goJudges: ReadonlyArray<Judge> = [
  defineSuite({
    name: "go-client",
    about: "etcd's tests of its Go client: KV, txn, lease, watch, compaction, maintenance, and what is built on them",
    goPackage: "clientv3/integration",
    files: /^(kv|txn|lease|watch|watch_fragment|leasing|mirror|namespace|maintenance)_test/
  }),
  defineSuite({
    name: "go-server",
    about: "etcd's tests of its gRPC services, and of locks, elections, queues, barriers and STM",
    goPackage: "integration",
    files: /^v3_?(grpc|lease|watch|health|lock|election|stm|queue|(double_)?barrier)(_grpc)?_test/
  }),
  defineSuite({
    name: "go-concurrency",
    about: "the test and the examples of etcd's package concurrency",
    goPackage: "clientv3/concurrency",
    files: /_test/
  })
]

/** A setup file for vitest. The threads of nodes and of Redis, which a test starts from the sources, run the build. */
import { syncBuiltinESMExports } from "node:module"
import { join } from "node:path"
import threads from "node:worker_threads"
import { testBuild } from "./Build.ts"

const redirectThreads = (folder: string): void => {
  class BuiltWorker extends threads.Worker {
    constructor(program: string | URL, options?: threads.WorkerOptions) {
      const name = /[\\/]((?:Node|Redis)ThreadMain)\.ts$/.exec(String(program))?.[1]
      super(name === undefined ? program : join(folder, `${name}.js`), options)
    }
  }
  // Vitest runs this before each of the test files that share a process.
  if (threads.Worker.name === BuiltWorker.name) return
  Object.assign(threads, { Worker: BuiltWorker })
  syncBuiltinESMExports()
}

if (testBuild !== undefined) redirectThreads(testBuild)

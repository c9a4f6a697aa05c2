/** Starts a small worker that has no file of its own, and takes nothing over from the program around it. */
import { once } from "node:events"
import { Worker } from "node:worker_threads"

let observer: ((worker: Worker) => void) | null = null

/** Sets the one function that gets each thread that starts from now on, while it is still referenced. */
export const observeThreads = (observe: (worker: Worker) => void): void => void (observer = observe)

/**
 * Resolves at the worker's first message. `source` is CommonJS. It is text, and not a function, because bundlers and
 * coverage tools put calls of their own helpers into functions.
 */
export const startThread = async (name: string, source: string, workerData: unknown): Promise<Worker> => {
  // A worker without the program's options would not be bound by its permissions.
  if (process.permission !== undefined) throw new Error("the process runs with --permission")
  const worker = new Worker(source, {
    name,
    eval: true,
    // Options such as `--import`, also in NODE_OPTIONS, would run the service's own code again.
    execArgv: [],
    env: {},
    // Otherwise Node opens the standard streams of the process, which makes pipes non-blocking for its children too.
    stdout: true,
    stderr: true,
    // Otherwise the files that a thread has opened are closed when it ends. Inside a worker, they are anyway.
    trackUnmanagedFds: false,
    // V8 would reserve 512 MiB for code, and end the whole process if a limit such as `ulimit -d` refused that.
    resourceLimits: { maxYoungGenerationSizeMb: 8, codeRangeSizeMb: 16 },
    workerData
  })
  observer?.(worker)
  await once(worker, "message")
  return worker
}

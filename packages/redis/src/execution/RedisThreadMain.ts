/** The entry point of the thread of the commands. An exception ends it, and the node starts another one. */
import { workerData } from "node:worker_threads"
import { listTransfers } from "../protocol/LargeBuffers.ts"
import { fitToHeap } from "../protocol/MemoryBudget.ts"
import type { FromThread, ThreadData, ToThread } from "./CallRunner.ts"
import { makeThreadClock, withSignsOfLife } from "./CpuClock.ts"
import { type Answers, type Batch, Runner } from "./Runner.ts"
import { ThreadMemory } from "./ThreadMemory.ts"

/** Further lines of one call are dropped, so that a script that logs in a loop cannot flood the node's thread. */
const maxLinesPerCall = 100
let lines = 0

const { container, options, port } = workerData as ThreadData
const post = (message: FromThread, transfers?: Array<ArrayBuffer>): void => port.postMessage(message, transfers)

const gauge = new ThreadMemory(container, (message) => post({ log: ["debug", message] }))
const runner = new Runner({
  ...options,
  gauge,
  budget: fitToHeap(options.budget, gauge.capacity.heapBytes),
  elapsedMs: () => performance.now(),
  monotonicMs: () => performance.now(),
  cpuMs: withSignsOfLife(makeThreadClock(), () => post({ isWorking: true })),
  log: (...log) => {
    if (++lines <= maxLinesPerCall) post({ log })
  }
})

const listBuffers = (name: ToThread[0], result: unknown): Array<Uint8Array | undefined> => {
  if (name === "sliceImage" || name === "storeHeldReplies") return [result as Uint8Array | undefined]
  if (name !== "runBatch" && name !== "runReads") return []
  const { early, effects, holds = [], packets } = result as Answers & Partial<Batch>
  return [effects, ...[...packets, ...holds, ...early?.packets ?? []].map(([, packet]) => packet)]
}

/** The calls that have arrived, and the collection for which they wait. */
const calls: Array<ToThread> = []
let collection: Promise<void> | undefined

const runCalls = (): void => {
  while (collection === undefined && calls.length > 0) {
    const [name, args] = calls.shift()!
    lines = 0
    const result: unknown = Reflect.apply(runner[name], runner, args)
    post({ result }, listTransfers(listBuffers(name, result)))
    collection = gauge.collectIfDue()?.then(() => {
      collection = undefined
      setImmediate(runCalls)
    })
  }
}

port.on("message", (call: ToThread) => {
  calls.push(call)
  runCalls()
})

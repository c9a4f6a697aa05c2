/** The entry point of the thread of the commands. An exception ends it, and the node starts another one. */
import { workerData } from "node:worker_threads"
import { listTransfers } from "../protocol/LargeBuffers.ts"
import { fitToHeap } from "../protocol/MemoryBudget.ts"
import { CallLoop } from "./CallLoop.ts"
import type { FromThread, ThreadData, ToThread } from "./CallRunner.ts"
import { makeThreadClock, withSignsOfLife } from "./CpuClock.ts"
import { Mailbox } from "./Mailbox.ts"
import { type Answers, type Batch, Runner } from "./Runner.ts"
import { ThreadMemory } from "./ThreadMemory.ts"

/** Further lines of one call are dropped, so that a script that logs in a loop cannot flood the node's thread. */
const maxLinesPerCall = 100
let lines = 0

const { container, memory, options, port } = workerData as ThreadData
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

const mailbox = new Mailbox(memory)

const answer = (call: ToThread, isFromMailbox: boolean): boolean => {
  const name = call[0]
  lines = 0
  const result: unknown = Reflect.apply(runner[name], runner, call[1])
  const isSmall = isFromMailbox && mailbox.putResult(result)
  if (isSmall) post(null)
  else post({ result }, listTransfers(listBuffers(name, result)))
  return isSmall
}

const loop = new CallLoop({ answer, gauge, mailbox, now: () => performance.now() })
port.on("message", (call: ToThread | null) => loop.receive(call))

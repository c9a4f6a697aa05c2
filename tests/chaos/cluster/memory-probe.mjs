// Preloaded into each node. On request it collects all garbage in every thread, and reports the bytes of the objects
// and buffers that remain. Resident memory alone would mostly show when V8 last chose to collect.
import { Session } from "node:inspector"
import { setTimeout as sleep } from "node:timers/promises"

// Buffers are freed after the collection that finds them unreachable, so the second one waits for that.
const expression = "gc(), gc(), (({ external, heapUsed }) => external + heapUsed)(process.memoryUsage())"
const request = { id: 1, method: "Runtime.evaluate", params: { expression } }
const patienceMs = 10_000

const readBytes = ({ result }) => {
  if (result?.type !== "number") throw new Error(`a thread did not report its memory: ${JSON.stringify(result)}`)
  return result.value
}

/**
 * Threads do not preload this file, so the inspector asks them. One that starts or ends meanwhile may never answer, so
 * the measurement is then repeated. A thread that hangs is named in the log, and the caller's time runs out.
 */
const measureThreads = async () => {
  const session = new Session()
  const silent = new Map()
  const finished = Promise.withResolvers()
  let bytes = 0
  session.connect()
  session.post(request.method, request.params, (_, answer) => bytes += readBytes(answer))
  const note = ({ params }) => silent.set(params.sessionId, params.workerInfo.title)
  session.on("NodeWorker.attachedToWorker", note)
  session.post("NodeWorker.enable", { waitForDebuggerOnStart: false })
  session.off("NodeWorker.attachedToWorker", note)
  session.on("NodeWorker.receivedMessageFromWorker", ({ params }) => {
    const { id, result } = JSON.parse(params.message)
    if (id !== request.id) return
    bytes += readBytes(result)
    silent.delete(params.sessionId)
    if (silent.size === 0) finished.resolve()
  })
  for (const sessionId of Array.from(silent.keys())) {
    session.post("NodeWorker.sendMessageToWorker", { sessionId, message: JSON.stringify(request) })
  }
  if (silent.size > 0) await Promise.race([finished.promise, sleep(patienceMs, null, { ref: false })])
  session.disconnect()
  if (silent.size === 0) return bytes
  console.error(`the memory probe got no answer from ${Array.from(silent.values()).join(", ")}`)
  return await measureThreads()
}

process.on("message", (message) => {
  if (message === "memory") void measureThreads().then((liveBytes) => process.send?.({ liveBytes }))
})

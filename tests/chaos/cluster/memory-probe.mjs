// Preloaded into each node. On request it collects all garbage in every thread, and reports the bytes of the objects and
// buffers that remain. Resident memory alone would mostly show when V8 last chose to collect.
import { Session } from "node:inspector"

// Buffers are freed after the collection that finds them unreachable, so the second one waits for that.
const expression = "gc(), gc(), (({ external, heapUsed }) => external + heapUsed)(process.memoryUsage())"
const request = { id: 1, method: "Runtime.evaluate", params: { expression } }

const readBytes = ({ result }) => {
  if (result?.type !== "number") throw new Error(`a thread did not report its memory: ${JSON.stringify(result)}`)
  return result.value
}

/** Threads do not preload this file, so the inspector asks them. One that ends meanwhile counts as empty. */
const measureThreads = async () => {
  const session = new Session()
  const answers = new Map()
  session.connect()
  session.on("NodeWorker.attachedToWorker", ({ params }) => answers.set(params.sessionId, Promise.withResolvers()))
  session.on("NodeWorker.detachedFromWorker", ({ params }) => answers.get(params.sessionId)?.resolve(0))
  session.on("NodeWorker.receivedMessageFromWorker", ({ params }) => {
    const { id, result } = JSON.parse(params.message)
    if (id === request.id) answers.get(params.sessionId).resolve(readBytes(result))
  })
  session.post("NodeWorker.enable", { waitForDebuggerOnStart: false })
  for (const sessionId of answers.keys()) {
    session.post("NodeWorker.sendMessageToWorker", { sessionId, message: JSON.stringify(request) })
  }
  const own = new Promise((resolve) =>
    session.post(request.method, request.params, (_, one) => resolve(readBytes(one)))
  )
  const bytes = await Promise.all([own, ...answers.values().map(({ promise }) => promise)])
  session.disconnect()
  return bytes.reduce((sum, one) => sum + one)
}

process.on("message", (message) => {
  if (message === "memory") void measureThreads().then((liveBytes) => process.send?.({ liveBytes }))
})

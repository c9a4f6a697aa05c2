// A service with default options that holds some memory of its own. Its route says what its node is doing.
import { open } from "distkv/promises"
import { openSync, readFileSync } from "node:fs"
import { createServer } from "node:http"
import { setImmediate } from "node:timers/promises"

const {
  BACKUP,
  CONTAINER_MIB,
  DASHBOARD_PORT,
  DATA_DIR,
  HAS_HTTP,
  HELD_BYTES,
  MAX_MEMORY,
  PEERS,
  POLICY,
  PORT,
  RAFT,
  REDIS_PORT,
  SECRET
} = process.env
const held = Buffer.alloc(Number(HELD_BYTES), 1)
const backup = BACKUP ? { backup: BACKUP, thread: true } : {}
const cluster = PEERS ? { raft: { port: Number(RAFT) }, peers: PEERS.split(","), secret: SECRET } : {}
const redis = { port: Number(REDIS_PORT), policy: POLICY, maxMemory: MAX_MEMORY }
const opening = open({
  dataDir: DATA_DIR,
  redis,
  ...cluster,
  ...backup,
  ...(HAS_HTTP && { http: { port: Number(DASHBOARD_PORT) } })
})

const describe = async () => {
  const kv = await opening
  const { nodeId, redis: status, term } = await kv.status()
  const range = { prefix: "redis/image", limit: 1, consistency: "stale" }
  const [record] = (await kv.list(range)).entries
  const [newest] = (await kv.list({ ...range, keysOnly: true, reverse: true })).entries
  const finished = record?.key === "redis/image" ? JSON.parse(record.text()).upTo : 0
  const isWritingImage = Number(newest?.key.split("/")[2]) > finished
  return { ...status, term, isOwner: status.owner === nodeId, isWritingImage, heldBytes: held.length }
}

const ballast = []
const fill = async (percent) => {
  const readMiB = () => Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync("/proc/self/status", "utf8"))[1]) / 1024
  for (; readMiB() < Number(CONTAINER_MIB) * percent / 100; await setImmediate()) ballast.push(Buffer.alloc(4 << 20, 1))
}

const takeDescriptors = () => {
  try {
    for (let i = 0; i < 1000; i++) openSync("/dev/null", "r")
  } catch (error) {
    if (error.code !== "EMFILE") throw error
  }
}

const server = createServer((request, response) => {
  // An empty replica opens only when it has caught up, which may take longer than a start may.
  if (request.url === "/health") return void response.end()
  if (request.url.startsWith("/fill?")) return void fill(Number(request.url.split("=")[1])).then(() => response.end())
  if (request.url === "/take-descriptors") {
    setInterval(takeDescriptors, 10).unref()
    return void response.end()
  }
  describe().then(
    (body) => response.end(JSON.stringify(body)),
    (error) => response.writeHead(503).end(String(error))
  )
}).listen(Number(PORT), "127.0.0.1")

const kv = await opening
process.once("SIGTERM", () => void kv.close().then(() => server.close().closeAllConnections()))

/** What V8 really takes for typical keys, beside `used_memory` and beside `redis-server`. */
import { getHeapStatistics, setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { assert, it } from "vitest"
import type { Request } from "../../src/protocol/Bytes.ts"
import { hasRedisServer, startRedisServer } from "../comparison/RedisServer.ts"
import { readSlices, restore, TestEngine } from "./TestEngine.ts"

setFlagsFromString("--expose-gc")
const collect = runInNewContext("gc") as () => void

const measureHeap = (): number => {
  collect()
  collect()
  const { external_memory: external, used_heap_size: used } = getHeapStatistics()
  return used + external
}

const count = 40_000
const job = (id: number): Request => [
  ...["HSET", `bull:mails:${id}`, "name", "welcome", "data", `{"user":${id},"to":"someone@example.com"}`],
  ...["opts", '{"attempts":0}', "timestamp", String(1.8e12 + id), "delay", "0", "priority", "0"]
]

const loads: Record<string, (i: number) => ReadonlyArray<Request>> = {
  "waiting jobs": (i) => [job(i), ["LPUSH", "bull:mails:wait", String(i)]],
  "completed jobs": (i) => [job(i), ["ZADD", "bull:mails:completed", String(1.8e12 + i), String(i)]],
  "sessions": (i) => [["SET", `sess:${String(i).padEnd(32, "x")}`, String(i).padEnd(150, "y"), "EX", "3600"]],
  "small sets and sorted sets": (i) => [["SADD", `tags:${i}`, "red", `t${i}`], ["ZADD", `hits:${i}`, "1.5", `h${i}`]],
  "stream entries": (i) =>
    [0, 1, 2, 3].map((n) => ["XADD", "s", `${1.8e12 + i}-${n}`, "event", "added", "jobId", `${i}`]),
  "pending entries": (i) => [
    ...i === 0 ? [["XGROUP", "CREATE", "s", "mailers", "0", "MKSTREAM"]] : [],
    ["XADD", "s", `${1.8e12 + i}-0`, "to", `${i}`],
    ["XREADGROUP", "GROUP", "mailers", `worker-${i % 8}`, "STREAMS", "s", ">"]
  ]
}

const measureRedis = async (load: (i: number) => ReadonlyArray<Request>): Promise<number> => {
  const server = await startRedisServer()
  try {
    const connection = await server.connect()
    const readUsed = async (): Promise<number> =>
      Number(/used_memory:(\d+)/.exec(await connection.call(["INFO", "memory"]) as string)![1])
    const before = await readUsed()
    for (let first = 0; first < count; first += 500) {
      const requests = Array.from({ length: 500 }, (_, i) => load(first + i)).flat()
      for (const request of requests) connection.send(request)
      for (const _ of requests) await connection.read()
    }
    return await readUsed() - before
  } finally {
    await server.stop()
  }
}

it.for(Object.keys(loads))(
  "%s take what used_memory says, and at most twice Redis' bytes",
  { timeout: 120_000 },
  async (name) => {
    const owner = new TestEngine()
    for (let i = 0; i < count; i++) for (const request of loads[name]!(i)) owner.call(request)
    owner.engine.takeEffects()
    const image = readSlices(owner.engine.startImage(), Infinity)
    restore(...image)
    const before = measureHeap()
    const follower = restore(...image)
    const real = measureHeap() - before
    const { imageBytes, usedMemory } = follower.engine.stats()
    assert.equal(usedMemory, owner.engine.stats().usedMemory)
    assert.closeTo(real / usedMemory, 1, 0.2)
    assert.isAtLeast(imageBytes, image[0]!.length)
    if (hasRedisServer && !name.startsWith("small")) assert.isAtMost(real / await measureRedis(loads[name]!), 2)
  }
)

it("a script that deletes all jobs takes little memory to be able to take that back", () => {
  let during = 0
  const owner = new TestEngine({ random: () => (during = measureHeap(), 0) })
  for (let i = 0; i < count; i++) for (const request of loads["completed jobs"]!(i)) owner.call(request)
  owner.evaluate("return 'Lua has started'")
  owner.engine.takeEffects()
  const before = measureHeap()
  owner.evaluate(`for i = 0, ${count - 2} do
    redis.call('hget', 'bull:mails:' .. i, 'name')
    redis.call('del', 'bull:mails:' .. i)
    redis.call('zrem', 'bull:mails:completed', i)
  end
  redis.call('randomkey')`)
  assert.isAbove(during, 0)
  assert.isBelow((during - before) / count, 150)
})

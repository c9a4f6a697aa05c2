/** The scenarios of `npm run chaos -- disks` in which disks or processors are slow. */
import { maximum, until } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import { readFileSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import type { ChaosNode } from "../cluster/ChaosNode.ts"
import { inject } from "../faults/Injection.ts"
import { atLeast, atMost, info } from "../run/Report.ts"
import { secondsSince } from "../sandbox/Sandbox.ts"
import { StrictClient } from "../service/RedisClient.ts"
import { freezeFiles, limitCpu, limitWrites, stallDevice } from "./Throttles.ts"
import { patienceMs, type Trial } from "./Trial.ts"
import { judgeWrites, type Tally, underWrites } from "./Writers.ts"

const keys = 40_000
const valueBytes = 600
const changesPerSecond = 150

interface DiskJson {
  readonly disk?: { readonly state: string }
  readonly redis: { readonly url: string }
}

const readStatus = (node: ChaosNode): Promise<DiskJson> => node.requestJson("GET", "/v1/cluster?timeout=1s")

/** Runs a step, during which the leader must stay. */
const underOneLeader = async <A>(trial: Trial, name: string, body: () => Promise<A>): Promise<A> => {
  const { term } = await trial.cluster.waitForLeader(patienceMs)
  const result = await trial.step(name, body)
  trial.figures.push(atMost("new terms", (await trial.cluster.waitForLeader(patienceMs)).term - term, 0, ""))
  return result
}

const fill = async ({ writers }: Trial, count: number, bytes: number): Promise<void> => {
  for (let from = 0; from < count; from += 100) {
    await writers.insist(Array.from({ length: 100 }, (_, i) => `user/${from + i}`), bytes)
  }
}

/** Changes random keys at a fixed rate, whatever the answers are. */
const changeKeys = async ({ figures, setup, writers }: Trial): Promise<Tally> => {
  const random = makePrng(setup.seed)
  const tally: Tally = new Map()
  const pending = new Map<string, Promise<void>>()
  const began = performance.now()
  let longest = 0
  for (let count = 0; secondsSince(began) < setup.seconds; await sleep(5)) {
    while (count < secondsSince(began) * changesPerSecond) {
      const [key, sentAt] = [`user/${random.int(0, keys - 1)}`, performance.now()]
      if (pending.has(key)) continue
      count++
      const note = (end: string): void => {
        tally.set(end, (tally.get(end) ?? 0) + 1)
        longest = Math.max(longest, secondsSince(sentAt))
        pending.delete(key)
      }
      pending.set(key, writers.set([key], valueBytes).then(note))
    }
  }
  await Promise.all(pending.values())
  figures.push(info("the longest call", longest, "s"))
  return tally
}

/** A sudden slowdown under a checkpoint of thousands of pages would be a stall, which is another scenario. */
const awaitCheckpoint = (node: ChaosNode): Promise<unknown> =>
  until(`${node.id} has written its changes`, patienceMs, async () => {
    const { body } = await node.request("GET", "/metrics")
    return /^distkv_storage_overlay_bytes 0$/m.test(body) || undefined
  }, 200)

export const playThrottled = async (trial: Trial): Promise<void> => {
  const { figures, running, setup, writers } = trial
  await trial.step("writing the keys, and scattering the free pages", async () => {
    await fill(trial, keys, valueBytes)
    const random = makePrng(setup.seed).fork("scattering")
    for (let i = 1; i <= 120; i++) {
      const some = new Set(Array.from({ length: 100 }, () => `user/${random.int(0, keys - 1)}`))
      await writers.insist([...some], valueBytes)
      if (i % 20 === 0) await sleep(2000)
    }
    await Promise.all([...running].map(awaitCheckpoint))
  })
  const limits = [...running].map((node) => limitWrites(node, setup.iops))
  const tally = await underOneLeader(trial, `changes on disks of ${setup.iops} IOPS`, () => changeKeys(trial))
  const { disk } = await readStatus((await trial.cluster.waitForLeader(patienceMs)).node)
  if (tally.has("Overloaded") && disk?.state !== "slow") trial.problems.push("the status does not name the disk")
  figures.push(
    ...judgeWrites("changes", tally, "Overloaded"),
    atLeast("changes a second", (tally.get("ok") ?? 0) / setup.seconds, Math.min(setup.iops, changesPerSecond) / 4, "")
  )
  for (const undo of limits) undo()
}

const failDisk = async (trial: Trial): Promise<void> => {
  const { node } = await trial.cluster.waitForLeader(patienceMs)
  trial.running.delete(node)
  const injection = await inject(node, "log writes", "error=EIO")
  const began = performance.now()
  const written = trial.writers.insist(["after the error"], 100)
  const hasFailed = (): boolean => /this node is stopping.*EIO/.test(readFileSync(node.log, "utf8"))
  await until(`${node.id} stops`, patienceMs, () => hasFailed() || undefined)
  trial.figures.push(atMost("from an I/O error until its node stops", secondsSince(began), 2, "s"))
  await injection.stop()
  await until(`${node.id} exits`, 30_000, () => !node.alive || undefined)
  await written
  await trial.launch(node)
}

export const playStalled = async (trial: Trial): Promise<void> => {
  const { figures, problems } = trial
  const nodes = [...trial.running]
  const connectTo = async (node: ChaosNode): Promise<StrictClient> =>
    new StrictClient(node.id, (await readStatus(node)).redis.url, (problem) => void problems.push(problem))
  const clients = await Promise.all(nodes.map(connectTo))
  const increment = async (i: number, count: number): Promise<string> => {
    await clients[i]!.check([["INCR", `counter${i}`], count + 1])
    return await sleep(20, "ok")
  }
  const awaitReplies = (): Promise<unknown> => {
    const wanted = maximum(clients.map(({ answered }) => answered)) + 50
    return until("clients are served", patienceMs, () => clients.every((one) => one.answered > wanted) || undefined)
  }
  await underWrites(clients.length, increment, async () => {
    await awaitReplies()
    await trial.step("all disks stall", async () => {
      const stalls = nodes.map(stallDevice)
      await sleep(25_000)
      for (const node of nodes) {
        const [{ disk }, { status }] = [await readStatus(node), await node.request("GET", "/readyz")]
        if (disk?.state !== "stalled" || status !== 503) problems.push(`${node.id} does not report its stall`)
        const { body } = await node.request("GET", "/health")
        if (!body.includes("DISK STALLED")) problems.push(`${node.id} answers etcd's probe with ${body}`)
      }
      for (const resume of stalls) resume()
    })
    await awaitReplies()
    await trial.step("all file systems are frozen", async () => {
      for (const resume of await sleep(15_000, nodes.map(freezeFiles))) resume()
    })
    await awaitReplies()
  })
  figures.push(atLeast("the longest Redis call", maximum(clients.map((one) => one.longestWaitMs)) / 1000, 24, "s"))
  for (const client of clients) client.close()
  await trial.step("a disk fails", () => failDisk(trial))
  for (const { id, log } of nodes) {
    if (readFileSync(log, "utf8").includes("free disk space")) problems.push(`${id} blames the free space`)
  }
}

export const playStarved = async (trial: Trial): Promise<void> => {
  const { cluster, figures, running, writers } = trial
  await trial.step("writing 200 MiB", () => fill(trial, 102_400, 2048).then(() => sleep(5000)))
  const limits = [...running].map((node) => limitCpu(node, 0.25))
  const write = (writer: number, count: number): Promise<string> =>
    sleep(50).then(() => writers.set([`own/${writer}/${count}`], 100))
  const join = async (): Promise<void> => {
    const joined = trial.catchUp(cluster.nodes[3]!)
    limits.push(limitCpu(cluster.nodes[3]!, 0.25))
    await joined
  }
  const tally = await underOneLeader(trial, "a node joins", () => underWrites(4, write, join))
  figures.push(...judgeWrites("writes meanwhile", tally, "Overloaded"))
  for (const undo of limits) undo()
}

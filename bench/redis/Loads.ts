/** The loads of the section `redis`. Each is one turn of a side, and has a size instead of a duration. */
import { setTimeout } from "node:timers/promises"
import { awaitJobs, loads, publish, sum } from "../jobs/Loads.ts"
import type { Step } from "../jobs/replica.ts"
import type { Replicas } from "../jobs/Replicas.ts"
import type { RedisRow, Turn } from "./Figures.ts"
import { runBenchmark } from "./Nodes.ts"
import type { Side } from "./Sides.ts"

/** `seconds` is about how long distkv takes for the turn on two cores. */
type Load = (side: Side, seconds: number) => Promise<Turn>

/** `run` returns the number of calls. */
const measure = async ({ readMicros, takeLatency }: Replicas, run: () => Promise<number>): Promise<Turn> => {
  await takeLatency()
  const [micros, began] = [readMicros(), performance.now()]
  const calls = await run()
  const use = { micros: (readMicros() - micros) / calls, perSecond: 1000 * calls / (performance.now() - began) }
  const latency = await takeLatency()
  return { ...use, ...latency && { p50: latency.p50, p99: latency.p99, max: latency.max } }
}

/** One caller makes one call after another. */
const callAlone =
  (step: Step["ask"], at: "owner" | "follower", perSecond: number): Load =>
  async ({ findOwner, ports, replicas }, seconds) => {
    const index = (await findOwner() + (at === "owner" ? 0 : 1)) % ports.length
    return await measure(replicas, () => replicas.askOne(index, step, perSecond * seconds))
  }

const fullLoad = "-c 64 -d 256 -r 1000"

const saturate = (flags: string, perSecond: number): Load => async ({ findOwner, ports, replicas }, seconds) => {
  const [port, calls, micros] = [ports[await findOwner()]!, perSecond * seconds, replicas.readMicros()]
  const { longestMs: max, ...result } = await runBenchmark(port, `${flags} ${fullLoad} -n ${calls}`)
  return { ...result, max, micros: (replicas.readMicros() - micros) / calls }
}

/** The figures are for one second. */
const idle: Load = async ({ replicas }, seconds) => {
  const { micros, perSecond } = await measure(replicas, () => setTimeout(3000 * seconds, 1))
  return { micros: micros * perSecond, perSecond: 1 }
}

const spreadJobs: Load = async ({ ports, replicas }, seconds) => {
  await replicas.ask("work", 16)
  // Starting and closing a worker would cost as much as several jobs.
  const first = sum(await awaitJobs(replicas, sum(await replicas.ask("spreadJobs", 1))))
  const turn = await measure(replicas, async () => {
    const added = sum(await replicas.ask("spreadJobs", 30 * seconds / ports.length, 1000 * seconds))
    return sum(await awaitJobs(replicas, first + added)) - first
  })
  await replicas.ask("stopWork")
  return turn
}

const repeatJobs: Load = async ({ replicas }, seconds) => {
  await replicas.ask("work", 16)
  const turn = await measure(
    replicas,
    async () => sum(await awaitJobs(replicas, sum(await replicas.ask("spreadJobs", 100 * seconds))))
  )
  await replicas.ask("stopWork")
  return turn
}

/** The same load with the store's own calls. */
const withOwnCalls = (load: Load): Load => async (side, seconds) => {
  await side.replicas.ask("useOwnCalls", 1)
  await side.replicas.ask("fillKeys")
  const turn = await load(side, seconds)
  await side.replicas.ask("useOwnCalls", 0)
  return turn
}

/** The latencies are the delays of a timer at the owner, which is the busiest replica. */
const watchTimer =
  (run: (side: Side, owner: number, calls: number) => Promise<unknown>): Load => async (side, seconds) => {
    const [owner, calls] = [await side.findOwner(), 30_000 * seconds]
    return await measure(side.replicas, async () => {
      await side.replicas.askOne(owner, "watchTimer", 2)
      await run(side, owner, calls)
      await side.replicas.askOne(owner, "watchTimer", 0)
      return calls
    })
  }

export const redisLoads: Readonly<Record<RedisRow, Load>> = {
  "get": callAlone("spreadGets", "owner", 2000),
  "get-follower": callAlone("spreadGets", "follower", 2000),
  "set": callAlone("spreadSets", "owner", 600),
  "set-follower": callAlone("spreadSets", "follower", 600),
  "get-beside-set": async (side, seconds) => {
    const owner = await side.findOwner()
    await side.replicas.askOne(owner, "keepCounting", 1)
    const turn = await callAlone("spreadGets", "follower", 600)(side, seconds)
    await side.replicas.askOne(owner, "keepCounting", 0)
    return turn
  },
  "chain": ({ ports, replicas }, seconds) =>
    measure(replicas, async () => sum(await replicas.ask("spreadChains", 60 * seconds / ports.length, 1000 * seconds))),
  "chains-48": ({ ports, replicas }, seconds) =>
    measure(replicas, async () => sum(await replicas.ask("repeatChains", 1500 * seconds / ports.length))),
  "sets-64": saturate("-t set", 10_000),
  "gets-64": saturate("-t get", 20_000),
  "sets-piped": saturate("-t set -P 16", 40_000),
  "gets-piped": saturate("-t get -P 16", 100_000),
  "idle": idle,
  "job": spreadJobs,
  "backlog": ({ replicas }, seconds) => loads.backlog(replicas, seconds),
  "messages": ({ replicas }, seconds) => publish(replicas, seconds),
  "timers": watchTimer(({ ports }, owner, calls) => runBenchmark(ports[owner]!, `-t set ${fullLoad} -n ${calls}`)),
  "kv.get": withOwnCalls(callAlone("spreadGets", "owner", 4000)),
  "kv.set": withOwnCalls(callAlone("spreadSets", "owner", 600)),
  "kv.queue": withOwnCalls(spreadJobs),
  "kv.timers": withOwnCalls(
    watchTimer(({ ports, replicas }, _, calls) => replicas.ask("repeatSets", calls / ports.length))
  )
}

/** The turn that warms a load up, so that the compiler has finished with it. */
export const warmUps: Readonly<Partial<Record<RedisRow, Load>>> = {
  "chain": ({ replicas }, seconds) =>
    measure(replicas, async () => sum(await replicas.ask("spreadChains", 150 * seconds))),
  // It only lets the work of the row before end.
  "idle": (side) => idle(side, 1),
  "job": repeatJobs,
  "kv.queue": withOwnCalls(repeatJobs)
}

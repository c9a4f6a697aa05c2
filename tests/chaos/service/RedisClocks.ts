/** One replica's clock is wrong by an hour, and Redis' keys are handed to it and back. No TTL may notice. */
import { until, Violation } from "@distkv/harness"
import type { Redis } from "ioredis"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { atLeast, atMost, type Figure } from "../run/Report.ts"
import { Service } from "./RedisScenarios.ts"
import { stallMs } from "./Replicas.ts"

const hourMs = 3_600_000
/** A clock that is an hour ahead would end such a key at once. */
const ttlMs = 0.9 * hourMs
const toleranceMs = 1000
/** A measurement is repeated if it has taken longer, since it could then not tell a change of a second. */
const promptMs = 250
const wrong = 0
/** The first, third and so on go to the wrong replica, and the others away from it. */
const handOvers = "transfer transfer restart restart transfer restart restart transfer transfer restart".split(" ")

/** Keys with TTLs, which are compared with the monotonic clock of this process. */
class Deadlines {
  /** The earliest and the latest time at which each key should end. */
  readonly #keys = new Map<string, readonly [number, number]>()

  /** Adds one key with a duration, and one with a date by the right clock. */
  async add(redis: Redis): Promise<void> {
    const key = `ttl:${this.#keys.size}`
    const range = await until("a prompt SET", stallMs, async () => {
      const began = performance.now()
      await redis.set(key, "", "PX", ttlMs)
      const ended = performance.now()
      return ended - began < promptMs ? [began + ttlMs, ended + ttlMs] as const : undefined
    })
    const deadline = performance.now() + ttlMs
    await redis.set(`${key}:date`, "", "PXAT", Date.now() + ttlMs)
    this.#keys.set(key, range).set(`${key}:date`, [deadline, deadline])
  }

  /** The largest change of a TTL lies between `least` and `most`, which differ by the time that the calls took. */
  async measure(redis: Redis): Promise<{ readonly least: number; readonly most: number; readonly tookMs: number }> {
    const keys = [...this.#keys]
    const began = performance.now()
    const ttls = await Promise.all(keys.map(([key]) => redis.pttl(key)))
    const ended = performance.now()
    const ranges = keys.map(([key, [earliest, latest]], i) => {
      if (ttls[i]! < 0) throw new Violation(`${key} has expired, or lost its TTL`)
      return [began + ttls[i]! - latest, ended + ttls[i]! - earliest] as const
    })
    return {
      least: Math.max(0, ...ranges.flatMap(([low, high]) => [low, -high])),
      most: Math.max(...ranges.flat().map(Math.abs)),
      tookMs: ended - began
    }
  }

  measurePromptly(redis: Redis): Promise<number> {
    return until("a prompt PTTL", stallMs, async () => {
      const { most, tookMs } = await this.measure(redis)
      return tookMs < promptMs ? most : undefined
    })
  }
}

const readId = async (service: Service, i: number): Promise<string> => {
  const status = await (await fetch(`${service.replicas[i]!.storeUrl}/v1/cluster`)).json() as { nodeId: string }
  return status.nodeId
}

const transfer = async (service: Service, to: number): Promise<void> => {
  const request = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ to: await readId(service, to) })
  }
  await until(`n${to} becomes the owner`, stallMs, async () => {
    const response = await fetch(`${service.replicas[to]!.storeUrl}/v1/cluster/transfer`, request)
    const text = await response.text()
    if (!response.ok) throw new Error(text)
    return await service.findOwner() === to || undefined
  }, 200)
}

/** A stopping leader chooses the most up-to-date voter. So the third replica misses its last write. */
const restart = async (service: Service, from: number, to: number): Promise<void> => {
  service.network.silence(from, [0, 1, 2].find((i) => i !== from && i !== to)!)
  await service.clients[from]!.incr("restarts")
  await service.replicas[from]!.stopForUpdate(0)
  service.network.heal()
  await service.launch(from)
}

/** Each replica must name the clocks that differ from its own, and no other. */
const awaitWarnings = async (service: Service, offsetMs: number): Promise<void> => {
  const ids = await Promise.all(service.replicas.map((_, i) => readId(service, i)))
  for (const [i, { dataDir, name }] of service.replicas.entries()) {
    const side = (offsetMs > 0) === (i !== wrong) ? "ahead of" : "behind"
    const peers = ids.filter((_, peer) => (peer === wrong) !== (i === wrong))
    await until(`${name} warns of a clock that is an hour ${side} its own`, stallMs, () => {
      const log = readFileSync(`${dataDir}.log`, "utf8")
      const warnings = [...log.matchAll(/the clock of (\S+) is ([\d.]+) s (ahead of|behind)/g)]
      const unfounded = warnings.find(([, peer]) => !peers.includes(peer!))
      if (unfounded !== undefined) throw new Violation(`${name} warns without a reason: ${unfounded[0]}`)
      const fitting = warnings.filter((one) => one[3] === side && Math.abs(Number(one[2]) * 1000 - hourMs) < 10_000)
      return peers.every((peer) => fitting.some((one) => one[1] === peer)) || undefined
    }, 200)
  }
}

/** Returns the number of hand-overs to or from the wrong replica, and the largest change of a TTL after one. */
const handOver = async (service: Service, deadlines: Deadlines): Promise<{ count: number; changeMs: number }> => {
  const result = { count: 0, changeMs: 0 }
  await transfer(service, 1)
  // An election may spoil a turn, which is then repeated.
  for (let turn = 0; result.count < handOvers.length && turn < 3 * handOvers.length; turn++) {
    const way = handOvers[result.count]!
    const from = await service.findOwner()
    const aim = from === wrong ? 1 + Math.floor(turn / 2) % 2 : wrong
    await (way === "transfer" ? transfer(service, aim) : restart(service, from, aim))
    const to = await service.findOwner()
    if ((from === wrong) !== (to === wrong)) result.count++
    await deadlines.add(service.clients[turn % service.clients.length]!)
    let changeMs = 0
    for (const client of service.clients) changeMs = Math.max(changeMs, await deadlines.measurePromptly(client))
    result.changeMs = Math.max(result.changeMs, changeMs)
    console.log(`${way} from n${from} to n${to}: no TTL is off by more than ${changeMs.toFixed(0)} ms`)
  }
  return result
}

/** The clock is ahead from the cluster's first start, and behind after a rolling update. The keys stay through both. */
export const handOverWithWrongClock = async (project: string): Promise<ReadonlyArray<Figure>> => {
  const setClock = (offsetMs: number): void => writeFileSync(join(project, `n${wrong}.clock`), String(offsetMs))
  setClock(hourMs)
  const service = await Service.start(project, { NODE_OPTIONS: "--require ./wrong-clock.cjs" })
  const deadlines = new Deadlines()
  await deadlines.add(service.clients[wrong]!)
  const figures: Array<Figure> = []
  let isOver = false
  let passingMs = 0
  const observe = async (client: Redis): Promise<void> => {
    for (; !isOver; await sleep(50)) {
      const { least } = await deadlines.measure(client)
      passingMs = Math.max(passingMs, least)
    }
  }
  const play = async (): Promise<void> => {
    for (const [side, offsetMs] of [["ahead", hourMs], ["behind", -hourMs]] as const) {
      if (offsetMs < 0) {
        setClock(offsetMs)
        // A process warns of a clock only once, until that clock is right again.
        for (const [i, replica] of service.replicas.entries()) {
          await replica.stopForUpdate(0).then(() => service.launch(i))
        }
      }
      const { changeMs, count } = await handOver(service, deadlines)
      await awaitWarnings(service, offsetMs)
      figures.push(
        atLeast(`an hour ${side}: hand-overs`, count, handOvers.length, ""),
        atMost(`an hour ${side}: change of a TTL, at most`, changeMs, toleranceMs, "ms")
      )
    }
    isOver = true
  }
  await Promise.all([play(), ...service.clients.map(observe)])
  return [...figures, atMost("change seen during the hand-overs", passingMs, toleranceMs, "ms")]
}

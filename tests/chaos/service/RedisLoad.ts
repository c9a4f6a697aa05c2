/** The connections of `redis-crashes`, and what they have been told. Each start of a replica gets new ones. */
import { until, Violation } from "@distkv/harness"
import type { Redis } from "ioredis"
import { setTimeout as sleep } from "node:timers/promises"
import { atLeast, atMost, type Figure, info } from "../run/Report.ts"
import { StrictClient } from "./RedisClient.ts"
import { increments } from "./RedisCounters.ts"
import { stallMs } from "./Replicas.ts"

interface Counter {
  readonly client: StrictClient
  acknowledged: number
}

/** One connection pops from it, and the connections of another replica push to it, one after the other. */
interface List {
  readonly popper: StrictClient
  /** The acknowledged elements, in their order. */
  readonly pushed: Array<string>
  /** The elements whose push has got no reply. */
  readonly inDoubt: Set<string>
  readonly popped: Array<string>
}

const sum = (numbers: ReadonlyArray<number>): number => numbers.reduce((a, b) => a + b, 0)

/** Returns how many elements are gone. Only the unanswered pop of a killed replica may have taken one. */
const auditList = ({ inDoubt, popped, popper, pushed }: List, left: ReadonlyArray<string>): number => {
  const seen = [...popped, ...left]
  if (new Set(seen).size < seen.length) throw new Violation(`${popper.name}: an element has come twice`)
  const found = seen.filter((element) => !inDoubt.has(element))
  const next = popped.filter((element) => !inDoubt.has(element)).length
  const isOneGone = popper.inFlight > 0 && found.length < pushed.length
  const expected = isOneGone ? pushed.toSpliced(next, 1) : pushed
  for (let i = 0; i < Math.max(expected.length, found.length); i++) {
    if (found[i] !== expected[i]) throw new Violation(`${popper.name}: ${found[i]} is in the place of ${expected[i]}`)
  }
  return Number(isOneGone)
}

export class Load {
  /** The connections and the list of each replica's current process. */
  readonly #current: Array<{ readonly clients: Array<StrictClient>; readonly list: List }> = []
  readonly #clients: Array<StrictClient> = []
  readonly #counters: Array<Counter> = []
  readonly #lists: Array<List> = []
  /** The counter that all replicas raise. */
  readonly #shared = { clients: [] as Array<StrictClient>, values: [] as Array<unknown> }
  readonly #failure = Promise.withResolvers<never>()
  readonly #urls: ReadonlyArray<string>
  #working = 0
  #isOver = false

  constructor(urls: ReadonlyArray<string>) {
    this.#urls = urls
    for (const i of urls.keys()) this.connect(i)
  }

  /** Call it after each restart of a replica. */
  connect(replica: number): void {
    const start = this.#lists.length
    const clients: Array<StrictClient> = []
    const open = (kind: string): StrictClient => {
      const client = new StrictClient(`n${replica}:${start}:${kind}`, this.#urls[replica]!, this.#fail)
      clients.push(client)
      this.#clients.push(client)
      return client
    }
    for (const [kind, increment] of Object.entries(increments)) {
      const counter = { client: open(kind), acknowledged: 0 }
      this.#counters.push(counter)
      this.#repeat(counter.client, async (n) => {
        await increment(counter.client, counter.client.name, n)
        counter.acknowledged = n
      })
    }
    const [sharer, pusher, popper] = [open("shared"), open("push"), open("pop")]
    this.#shared.clients.push(sharer)
    this.#repeat(sharer, async () => void this.#shared.values.push(await sharer.send(["incr", "shared"])))
    const list: List = { popper, pushed: [], inDoubt: new Set(), popped: [] }
    this.#lists.push(list)
    this.#current[replica] = { clients, list }
    this.#repeat(pusher, (n) => this.#push(pusher, n, this.#current[(replica + 1) % this.#urls.length]!.list))
    const isEmptied = (): boolean =>
      this.#working === 0 && list.pushed.slice(-1).every((last) => list.popped.includes(last))
    this.#repeat(popper, () => this.#pop(list), isEmptied)
  }

  /** Call it right before a kill. Returns the number of unanswered requests there, and on the other replicas. */
  abandon(replica: number): { readonly own: number; readonly others: number } {
    for (const client of this.#current[replica]!.clients) client.mayEnd = true
    const counts = this.#current.map(({ clients }) => sum(clients.map(({ inFlight }) => inFlight)))
    return { own: counts[replica]!, others: sum(counts) - counts[replica]! }
  }

  /** Waits until each connection has got the reply to a new request, so that no wait spans two faults. */
  async awaitProgress(): Promise<void> {
    const clients = this.#current.flatMap((one) => one.clients)
    const aims = clients.map(({ answered, inFlight }) => answered + inFlight + 1)
    await Promise.all(
      clients.map((client, i) => this.#await(`${client.name} gets replies`, () => client.answered >= aims[i]!))
    )
  }

  /** Ends the load, and compares the keys with what was acknowledged. */
  async audit(redis: Redis): Promise<ReadonlyArray<Figure>> {
    this.#isOver = true
    const living = this.#current.flatMap(({ clients }) => clients)
    await this.#await("all requests are answered, and all elements popped", () => living.every((one) => one.mayEnd))
    for (const { acknowledged, client } of this.#counters) {
      const value = Number(await redis.get(client.name))
      if (value === acknowledged || (value === acknowledged + 1 && !living.includes(client))) continue
      throw new Violation(`${client.name} is ${value} after ${acknowledged} acknowledged increments`)
    }
    let gone = 0
    for (const list of this.#lists) gone += auditList(list, await redis.lrange(list.popper.name, 0, -1))
    const { clients, values } = this.#shared
    const surplus = Number(await redis.get("shared")) - values.length
    return [
      info("connections", this.#clients.length, ""),
      info("replies", sum(this.#clients.map(({ answered }) => answered)), ""),
      info("longest wait for a reply", Math.max(...this.#clients.map((one) => one.longestWaitMs)) / 1000, "s"),
      info("increments of own counters, all exact", sum(this.#counters.map((one) => one.acknowledged)), ""),
      info("elements popped, each once and in order", sum(this.#lists.map(({ popped }) => popped.length)), ""),
      info("elements taken by killed replicas", gone, ""),
      atMost("values of the shared counter that came twice", values.length - new Set(values).size, 0, ""),
      atLeast("shared counter minus acknowledged", surplus, 0, ""),
      atMost("the same, against those of killed replicas", surplus, sum(clients.map(({ inFlight }) => inFlight)), "")
    ]
  }

  /** Rejects as soon as a connection has closed, failed or got a wrong reply. */
  get failure(): Promise<never> {
    return this.#failure.promise
  }

  readonly #fail = (problem: string): void => this.#failure.reject(new Violation(problem))

  async #await(condition: string, isMet: () => boolean): Promise<void> {
    await until(condition, stallMs, () => isMet() || undefined)
  }

  /** With `isDone`, it goes on after the end of the other work. The pauses vary the batches that requests meet in. */
  #repeat(client: StrictClient, step: (n: number) => Promise<void>, isDone?: () => boolean): void {
    const weight = Number(isDone === undefined)
    const work = async (): Promise<void> => {
      for (let n = 1;; n++) {
        await sleep(weight * Math.random() * 10)
        if (this.#isOver && (isDone?.() ?? true)) return
        await step(n)
      }
    }
    this.#working += weight
    void work().catch((error: unknown) => client.noteFailure(error)).finally(() => {
      this.#working -= weight
      client.close()
    })
  }

  async #push(pusher: StrictClient, n: number, { inDoubt, popper, pushed }: List): Promise<void> {
    const element = `${pusher.name}:${n}`
    inDoubt.add(element)
    await pusher.send(["rpush", popper.name, element])
    inDoubt.delete(element)
    pushed.push(element)
  }

  async #pop({ popped, popper }: List): Promise<void> {
    const reply = await popper.send(["blpop", popper.name, 5]) as [key: string, element: string] | null
    if (reply !== null) popped.push(reply[1])
  }
}

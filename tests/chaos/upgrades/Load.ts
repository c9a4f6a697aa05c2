/** Clients that write new records while a cluster changes its builds, and the audit of those records. */
import { until } from "@distkv/harness"
import { type Build, type Cluster, fail, names } from "./Cluster.ts"
import { makeUser, prefix, toKey } from "./Users.ts"

const clients = [0, 1, 2]

export class Load {
  readonly acknowledged: Map<string, string> = new Map()
  /** The number of the last acknowledged record. */
  lastNumber: number = 0
  readonly #cluster: Cluster
  #isRunning = false
  #sent = 0
  #interruptions = 0
  #failed = 0
  #longestGapMs = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Writes until the steps have ended. An orderly stop or a transfer may cost each client its write in progress. */
  async during(steps: () => Promise<void>): Promise<void> {
    this.#isRunning = true
    const writing = clients.map(() => this.#write())
    await this.awaitProgress().then(steps).finally(() => this.#isRunning = false)
    await Promise.all(writing)
    const most = clients.length * this.#interruptions
    if (this.#failed > most) fail(`${this.#failed} writes failed, but at most ${most} may`)
  }

  /** Writes must succeed in every mix of builds. */
  async awaitProgress(): Promise<void> {
    const [goal, mix] = [this.acknowledged.size + 50, this.#cluster.describeMix()]
    await until(`writes succeed with ${mix}`, 10_000, () => this.acknowledged.size >= goal || undefined)
    console.log(`${mix}: ${this.acknowledged.size} writes`)
  }

  stop(name: string): Promise<void> {
    this.#interruptions++
    return this.#cluster.stop(name)
  }

  async restart(name: string, build: Build): Promise<void> {
    await this.stop(name)
    await this.#cluster.launch(name, build)
    await this.awaitProgress()
  }

  /** The node must not lead, because an election could cost more writes. */
  async crash(name: string, build: Build): Promise<void> {
    this.#interruptions++
    await this.#cluster.crash(name, build)
    await this.awaitProgress()
  }

  async restartEach(build: Build): Promise<void> {
    for (const name of names) await this.restart(name, build)
  }

  transfer(to: string): Promise<void> {
    this.#interruptions++
    return this.#cluster.transfer(to)
  }

  /** Each of these nodes must have every acknowledged write. With `stale`, it needs no leader for that. */
  async audit(which: ReadonlyArray<string> = names, consistency: string = "linearizable"): Promise<void> {
    for (const name of which) {
      const entries = await this.#cluster.list(name, prefix, consistency)
      const found = new Map(entries.map(({ key, value }) => [key, atob(value)]))
      for (const [key, value] of this.acknowledged) {
        if (found.get(key) !== value) fail(`${name} has ${key} = ${found.get(key)}, but ${value} was acknowledged`)
      }
    }
  }

  describe(): string {
    return `${this.acknowledged.size} writes acknowledged, all present on every node; ${this.#failed} failed; ` +
      `longest gap of one client ${Math.round(this.#longestGapMs)} ms`
  }

  /** Goes through the serving nodes in turn. */
  async #write(): Promise<void> {
    let last = performance.now()
    while (this.#isRunning) {
      const number = this.#sent++
      const serving = [...this.#cluster.serving]
      const [key, body] = [prefix + toKey(number), JSON.stringify(makeUser(number))]
      const sent = this.#cluster.request(serving[number % serving.length]!, `/v1/kv/${key}?timeout=3s`, {
        method: "PUT",
        body
      })
      if (await sent.then(({ ok }) => ok, () => false)) {
        this.acknowledged.set(key, body)
        this.lastNumber = number
        this.#longestGapMs = Math.max(this.#longestGapMs, performance.now() - last)
        last = performance.now()
      } else this.#failed++
    }
  }
}

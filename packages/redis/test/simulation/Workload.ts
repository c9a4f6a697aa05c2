/**
 * Clients of all nodes, and the checks of what they have seen. A write is a transaction that appends a unique token to
 * two lists and publishes it. So the final list shows which writes have happened, and in which order.
 */
import { checkLinearizable, type Model, type Operation, type Prng } from "@distkv/simulator"
import { isDeepStrictEqual } from "node:util"
import type { Plain, RedisCluster, SimClient } from "./RedisCluster.ts"

/** A client's program yields requests and gets their replies. It is abandoned when its connection closes. */
type Program = Generator<ReadonlyArray<string>, void, ReadonlyArray<Plain>>

type Call = { -readonly [Name in keyof Operation<string | null, number>]: Operation<string | null, number>[Name] }

/** The length of the list. The input is a token to append, or null to read. */
const lengthModel: Model<number, string | null, number> = {
  initial: 0,
  step: (length, token, output) => output === length + (token === null ? 0 : 1) ? output : undefined,
  stateKey: String,
  isLook: (token) => token === null
}

const pollMs = 3
const isError = (reply: Plain | undefined): boolean => typeof reply === "string" && reply.startsWith("-")

export class Workload {
  readonly counts = { written: 0, unknown: 0, refused: 0, expired: 0, messages: 0 }
  /** The closed connections and the errors on nodes that went on serving. */
  readonly disturbances: Array<string> = []
  readonly #cluster: RedisCluster
  readonly #random: Prng
  readonly #calls: Array<Call> = []
  readonly #refused = new Set<string>()
  readonly #subscribers: Array<SimClient> = []
  readonly #moved: Array<Plain> = []
  readonly #timed: Array<{ readonly key: string; wasGone: boolean }> = []
  #tokens = 0
  #isStopped = false

  constructor(cluster: RedisCluster) {
    this.#cluster = cluster
    this.#random = cluster.sim.world.random.fork("workload")
    for (const id of cluster.sim.ids) {
      this.#keepRunning(id, () => this.#write())
      this.#keepRunning(id, () => this.#read())
      this.#keepRunning(id, () => this.#move())
      this.#keepRunning(id, () => this.#expire())
      this.#keepRunning(id, null)
    }
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Call it when all clients have stopped. */
  check(id: string): void {
    const requests = ["SELECT 3", "MULTI", "LRANGE all 0 -1", "LRANGE done 0 -1", "LRANGE queue 0 -1", "EXEC"]
    const [all, done, queue] = this.#cluster.ask(id, ...requests).at(-1) as [
      Array<string>,
      Array<string>,
      Array<string>
    ]
    const places = new Map(all.map((token, i) => [token, i + 1]))
    this.#expect("I161", places.size === all.length, "a write has run twice")
    this.#expect("I161", !all.some((token) => this.#refused.has(token)), "a write has happened despite its error")
    this.#expect("I161", new Set(this.#moved).size === this.#moved.length, "two clients have taken one element")
    this.#expect("I162", isDeepStrictEqual([...done, ...queue], all), "a part of a transaction has happened")
    this.#expect("I160", this.#moved.every((token) => done.includes(token as string)), "a move was lost")
    for (const call of this.#calls) {
      if (call.input === null) continue
      const place = places.get(call.input)
      this.#expect("I160", (call.output ?? place) === place, `${call.input} was at ${call.output}, and is at ${place}`)
      if (call.output === undefined && place !== undefined) this.counts.unknown++
      call.output = place
    }
    const verdict = checkLinearizable(lengthModel, this.#calls.filter(({ output }) => output !== undefined))
    const stuck = verdict._tag === "Illegal" ? verdict.stuck.slice(0, 3) : []
    this.#expect("I160", verdict._tag === "Linearizable", `not linearizable: ${JSON.stringify(stuck)}`)
    for (const { isClosed, replies } of this.#subscribers) {
      const got = replies.slice(1).map((message) => (message as Array<string>)[2]!)
      const first = (places.get(got[0]!) ?? Infinity) - 1
      const expected = all.slice(first, isClosed ? first + got.length : undefined)
      this.#expect("I164", isDeepStrictEqual(got, expected), `a subscriber has got other messages, from ${got[0]} on`)
      this.counts.messages += got.length
    }
    this.#cluster.sim.check()
  }

  *#write(): Program {
    const token = `t${++this.#tokens}`
    const filler = "x".repeat(this.#random.chance(0.2) ? 700 : 1)
    const requests = [
      "MULTI",
      `RPUSH all ${token}`,
      `SET filler ${filler}`,
      `RPUSH queue ${token}`,
      `PUBLISH news ${token}`,
      "EXEC"
    ]
    if (this.#random.chance(0.3)) yield requests.splice(0, this.#random.int(1, 5))
    const call = this.#begin(token)
    const result = (yield requests).at(-1)
    if (isError(result)) this.counts.refused = this.#refused.add(token).size
    else {
      Object.assign(call, { output: (result as Array<number>)[0], returned: this.#cluster.sim.now })
      this.counts.written++
    }
  }

  *#read(): Program {
    const call = this.#begin(null)
    const [output] = yield ["LLEN all"]
    if (!isError(output)) Object.assign(call, { output, returned: this.#cluster.sim.now })
  }

  *#move(): Program {
    const [token] = yield ["BLMOVE queue done LEFT RIGHT 0.5"]
    if (token !== null && !isError(token)) this.#moved.push(token!)
  }

  *#expire(): Program {
    if (this.#timed.length === 0 || this.#random.chance(0.1)) {
      const key = `e${++this.#tokens}`
      if ((yield [`SET ${key} 1 PX 200`])[0] === "+OK") this.#timed.push({ key, wasGone: false })
      return
    }
    const timed = this.#random.pick(this.#timed.slice(-5))
    const { wasGone } = timed
    const [value] = yield [`GET ${timed.key}`]
    this.#expect("I165", !wasGone || value !== "1", `${timed.key} has returned after its expiry`)
    timed.wasGone ||= value === null
    if (value === null) this.counts.expired++
  }

  #begin(input: string | null): Call {
    this.#calls.push({ called: this.#cluster.sim.now, returned: Infinity, input, output: undefined })
    return this.#calls.at(-1)!
  }

  /** Repeats a program on one connection after another. Without a program, the client subscribes. */
  #keepRunning(id: string, step: (() => Program) | null): void {
    const { world } = this.#cluster.sim
    const reconnect = (): void => void world.after(100, () => this.#keepRunning(id, step))
    const replica = this.#cluster.find(id)
    if (this.#isStopped) return
    if (replica === undefined) return reconnect()
    const client = this.#cluster.connect(id).send(step === null ? "SUBSCRIBE news" : "SELECT 3")
    if (step === null) this.#subscribers.push(client)
    const poll = (program: Program | undefined, expected: number): void => {
      if (client.replies.length < expected) {
        if (!client.isClosed) return void world.after(step === null ? 50 : pollMs, () => poll(program, expected))
        if (this.#cluster.find(id) === replica) this.disturbances.push(`${world.now}: a connection to ${id} was closed`)
        return reconnect()
      }
      const replies = client.replies.splice(0)
      this.#expect("I161", replies.length === expected, `too many replies: ${JSON.stringify(replies)}`)
      if (replies.some(isError)) this.disturbances.push(`${world.now}: ${id} has answered ${JSON.stringify(replies)}`)
      const requests = program?.next(replies).value
      if (requests !== undefined) {
        client.send(...requests)
        poll(program, requests.length)
      } else if (!this.#isStopped) world.after(this.#random.exponential(80), () => poll(step!(), 0))
    }
    poll(undefined, step === null ? Infinity : 1)
  }

  #expect(invariant: string, holds: boolean, otherwise: string): void {
    if (!holds) this.#cluster.sim.world.violate(invariant, otherwise)
  }
}

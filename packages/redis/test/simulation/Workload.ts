/**
 * Clients of all nodes, and the checks of what they have seen. A write is a transaction that appends a unique token to
 * two lists and a stream, and publishes it. So the final list shows which writes have happened, and in which order.
 */
import type { Prng } from "@distkv/simulator"
import { isDeepStrictEqual } from "node:util"
import { GroupHistory } from "./GroupHistory.ts"
import { greetStepByStep, type Habit, page, publishNumbers, shareConnection, timeOut } from "./LibraryClients.ts"
import { ListHistory } from "./ListHistory.ts"
import { MessageHistory, type Subscription, subscriptions } from "./MessageHistory.ts"
import { isError, type Program, type Stage } from "./Programs.ts"
import type { Plain, RedisCluster } from "./RedisCluster.ts"

export class Workload {
  readonly counts = { written: 0, unknown: 0, refused: 0, expired: 0, messages: 0, events: 0, delivered: 0 }
  /** The closed connections and the errors on nodes that went on serving. */
  readonly disturbances: Array<string> = []
  /** While this is set, no client begins anything. */
  isIdle = false
  /** While this is set, a closed connection of a living replica is a violation, unless an option closes it. */
  mustStayOpen = false
  readonly #cluster: RedisCluster
  readonly #random: Prng
  readonly #all: ListHistory
  /** It is written less often, so that most of its reads meet the commit of other keys. */
  readonly #side: ListHistory
  readonly #group: GroupHistory
  readonly #refused = new Set<string>()
  readonly #messages: MessageHistory
  readonly #moved: Array<Plain> = []
  readonly #timed: Array<{ readonly key: string; wasGone: boolean }> = []
  /** The pops whose replies nobody got, and the optimistic increments that have happened or may have. */
  readonly #open = { moves: 0, swaps: 0 }
  #swaps = 0
  /** The real time at which the key `lease` expires. */
  #leaseEnd: number | null = null
  #tokens = 0
  #isStopped = false

  constructor(cluster: RedisCluster) {
    this.#cluster = cluster
    this.#random = cluster.sim.world.random.fork("workload")
    const stage = { cluster, random: this.#random, expect: this.#expect.bind(this) }
    const first = cluster.sim.ids.find((id) => cluster.find(id) !== undefined)!
    this.#all = new ListHistory(stage, "all")
    this.#side = new ListHistory(stage, "side")
    this.#group = new GroupHistory(stage, first)
    this.#messages = new MessageHistory(stage)
    cluster.ask(first, "SELECT 5", `SET page ${page}`)
    cluster.ask(first, "CONFIG SET notify-keyspace-events Eg")
    for (const id of cluster.sim.ids) {
      this.#keepRunning(id, () => this.#write())
      this.#keepRunning(id, () => this.#all.read())
      this.#keepRunning(id, () => this.#side.read(), 40)
      this.#keepRunning(id, () => this.#side.append(`t${++this.#tokens}`), 800)
      this.#keepRunning(id, () => this.#group.consume(id), 400)
      for (const kind of ["shard", "events"] as const) this.#keepRunning(id, kind)
      this.#keepRunning(id, () => this.#move())
      this.#keepRunning(id, () => this.#expire())
      this.#keepRunning(id, () => this.#count(), 400)
      this.#keepRunning(id, () => this.#swap(), 400)
      this.#keepRunning(id, "news")
      this.#keepRunning(id, "plain")
      this.#keepRunning(id, "numbered")
      for (const habit of [greetStepByStep, timeOut, shareConnection, publishNumbers]) this.#play(id, stage, habit)
    }
  }

  stop(): void {
    this.#isStopped = true
  }

  /** From now on, Redis' time must follow the real one. */
  watchTime(id: string): void {
    this.#cluster.ask(id, "SELECT 3", "SET lease 1 PX 100000000")
    this.#leaseEnd = this.#cluster.sim.now + 100_000_000
    for (const via of this.#cluster.sim.ids) this.#keepRunning(via, () => this.#readLease(), 400)
  }

  /** Call it when all clients have stopped. */
  check(id: string): void {
    const requests = ["SELECT 3", "MULTI", "LRANGE all 0 -1", "LRANGE done 0 -1", "LRANGE queue 0 -1", "EXEC"]
    const [all, done, queue] = this.#cluster.ask(id, ...requests).at(-1) as [
      Array<string>,
      Array<string>,
      Array<string>
    ]
    this.counts.unknown += this.#all.check(all)
    this.#side.check(this.#cluster.ask(id, "SELECT 3", "LRANGE side 0 -1")[1] as Array<string>)
    this.#group.check(id)
    this.counts.delivered = this.#group.delivered.size
    this.#expect("I161", !all.some((token) => this.#refused.has(token)), "a write has happened despite its error")
    this.#expect("I161", new Set(this.#moved).size === this.#moved.length, "two clients have taken one element")
    this.#expect("I162", isDeepStrictEqual([...done, ...queue], all), "a part of a transaction has happened")
    this.#expect("I160", this.#moved.every((token) => done.includes(token as string)), "a move was lost")
    this.#expect("I190", done.length - this.#moved.length <= this.#open.moves, "nobody has got a moved element")
    const swaps = Number(this.#cluster.ask(id, "SELECT 3", "GET swapped")[1]) - this.#swaps
    this.#expect("I161", swaps >= 0 && swaps <= this.#open.swaps, `${swaps} increments under WATCH are unexplained`)
    this.#messages.check(all)
    this.counts.events = this.#messages.count("events")
    this.counts.messages = Math.min(this.#messages.count("news"), this.#messages.count("numbered"))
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
      `XADD log * token ${token}`,
      `PUBLISH news ${token}`,
      `SPUBLISH news ${token}`,
      "EXEC"
    ]
    if (this.#random.chance(0.3)) yield requests.splice(0, this.#random.int(1, 5))
    const end = this.#all.begin(token)
    const acknowledge = this.#messages.begin(token, "news", "shard")
    const result = (yield requests).at(-1)
    if (isError(result)) this.counts.refused = this.#refused.add(token).size
    else {
      end((result as Array<number>)[0])
      acknowledge()
      this.counts.written++
    }
  }

  *#move(): Program {
    this.#open.moves++
    const [token] = yield ["BLMOVE queue done LEFT RIGHT 0.5"]
    this.#open.moves--
    if (token !== null && !isError(token)) this.#moved.push(token!)
  }

  /** A pipeline on a key of its own, so that each reply is known. */
  *#count(): Program {
    const key = `c${++this.#tokens}`
    const script = `EVAL redis.call('publish','plain',KEYS[1])return(redis.call('incr',KEYS[1])) 1 ${key}`
    const steps: ReadonlyArray<readonly [string, Plain | undefined]> = [
      ["SELECT 4", "+OK"],
      [`GET ${key}`, null],
      [`INCR ${key}`, 1],
      [`PUBLISH plain p${key}`, undefined],
      [`GET ${key}`, "1"],
      [script, 2],
      [`GETDEL ${key}`, "2"],
      ["SELECT 3", "+OK"],
      [`GET ${key}`, null]
    ]
    const publications = [this.#messages.begin(`p${key}`, "plain"), this.#messages.begin(key, "plain", "events")]
    const replies = yield steps.map(([request]) => request)
    if (replies.some(isError)) return
    for (const acknowledge of publications) acknowledge()
    const isRight = steps.every(([, expected], i) => expected === undefined || replies[i] === expected)
    this.#expect("I161", isRight, `a pipeline has got ${JSON.stringify(replies)}`)
  }

  *#swap(): Program {
    const [, value] = yield ["WATCH swapped", "GET swapped"]
    this.#open.swaps++
    const result = (yield ["MULTI", `SET swapped ${Number(value) + 1}`, "EXEC"]).at(-1)
    this.#open.swaps--
    if (Array.isArray(result)) this.#swaps++
  }

  *#readLease(): Program {
    const asked = this.#cluster.sim.now
    const [left] = yield ["PTTL lease"]
    const [least, most] = [this.#leaseEnd! - this.#cluster.sim.now, this.#leaseEnd! - asked]
    const isRight = typeof left === "number" && left > least - 1000 && left < most + 1000
    this.#expect("I192", isRight, `a key has ${JSON.stringify(left)} ms left, and should have ${least} to ${most}`)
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

  /** Repeats a program on one connection after another. With a channel instead, the client subscribes. */
  #keepRunning(id: string, step: (() => Program) | Subscription, pauseMs: number = 80): void {
    const { world } = this.#cluster.sim
    const reconnect = (): void => void world.after(100, () => this.#keepRunning(id, step, pauseMs))
    const replica = this.#cluster.find(id)
    if (this.#isStopped) return
    if (replica === undefined) return reconnect()
    const subscribes = typeof step === "string"
    const client = this.#cluster.connect(id).send(subscribes ? subscriptions[step] : "SELECT 3")
    if (subscribes) this.#messages.add(id, step, client)
    // Nothing tells a client that its process has died.
    const watch = (): void => void (client.isClosed ? client.tell() : this.#isStopped || world.after(200, watch))
    watch()
    const begin = (): void => {
      if (this.#isStopped || subscribes) return
      if (this.isIdle) world.after(100, begin)
      else poll(step(), 0)
    }
    const poll = (program: Program | undefined, expected: number): void => {
      if (client.replies.length < expected) {
        if (!client.isClosed) return void (client.onNews = () => world.after(0, () => poll(program, expected)))
        if (this.#cluster.find(id) === replica) this.#noteClosing(id, subscribes)
        return reconnect()
      }
      const replies = client.replies.splice(0)
      this.#expect("I161", replies.length === expected, `too many replies: ${JSON.stringify(replies)}`)
      if (replies.some(isError)) this.disturbances.push(`${world.now}: ${id} has answered ${JSON.stringify(replies)}`)
      const requests = program?.next(replies).value
      if (requests !== undefined) {
        // The parts of a pipeline often fall into different batches.
        const cut = this.#random.int(1, requests.length)
        client.send(...requests.slice(0, cut))
        if (cut < requests.length) world.after(this.#random.exponential(2), () => client.send(...requests.slice(cut)))
        poll(program, requests.length)
      } else world.after(this.#random.exponential(pauseMs), begin)
    }
    poll(undefined, subscribes ? Infinity : 1)
  }

  /** Plays a habit on one connection after another. */
  #play(id: string, stage: Stage, habit: Habit): void {
    const { world } = this.#cluster.sim
    const reconnect = (): void => void world.after(100, () => this.#play(id, stage, habit))
    const replica = this.#cluster.find(id)
    if (this.#isStopped) return
    if (replica === undefined || this.isIdle) return reconnect()
    const [client, host] = [this.#cluster.connect(id), this.#cluster.sim.node(id).host!]
    const callers: Array<(reply: Plain) => void> = []
    let isDone = false
    const done = (): void => {
      isDone = true
      host.arrive(() => client.connection.endInput())
      reconnect()
    }
    const after = (ms: number, then: () => void): void =>
      void world.after(ms, () => isDone || this.#isStopped || then())
    const pause = (meanMs: number, then: () => void): void =>
      after(this.#random.exponential(meanMs), () => this.isIdle ? pause(100, then) : then())
    const call = (request: string, then: (reply: Plain) => void): void => {
      callers.push(then)
      client.send(request)
    }
    const watch = (): void => {
      if (!client.isClosed) return after(50, watch)
      if (this.#cluster.find(id) === replica) this.#noteClosing(id, false)
      done()
    }
    client.onReply = () => after(0, () => callers.shift()!(client.replies.shift()!))
    watch()
    const [messages, name] = [this.#messages, `k${++this.#tokens}`]
    habit(stage, { id, name, messages, call, pause, done: () => void (isDone || done()) })
  }

  #noteClosing(id: string, isSubscriber: boolean): void {
    this.disturbances.push(`${this.#cluster.sim.now}: a connection to ${id} was closed`)
    if (isSubscriber && this.#cluster.options.closeSubscribers === true) return
    this.#expect(isSubscriber ? "I216" : "I190", !this.mustStayOpen, `a connection to ${id} was closed`)
  }

  #expect(invariant: string, holds: boolean, otherwise: string): void {
    if (!holds) this.#cluster.sim.world.violate(invariant, otherwise)
  }
}

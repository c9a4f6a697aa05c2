/** The consumers of one group on the stream `log`. Nobody claims, so each entry is delivered once (I195). */
import { isDeepStrictEqual } from "node:util"
import { isError, type Program, type Stage } from "./Programs.ts"
import type { Plain } from "./RedisCluster.ts"

type Entries = ReadonlyArray<readonly [id: string, fields: Plain]>

const create = "XGROUP CREATE log group 0 MKSTREAM"

export class GroupHistory {
  /** The consumer that has got each entry. */
  readonly delivered: Map<string, string> = new Map()
  readonly #stage: Stage
  /** The entries whose `XACK` was sent, and whether it was answered. */
  readonly #acknowledged = new Map<string, boolean>()
  /** The reads whose replies nobody has got. */
  #openReads = 0

  constructor(stage: Stage, via: string) {
    this.#stage = stage
    stage.expect("I195", stage.cluster.ask(via, "SELECT 3", create)[1] === "+OK", "the group was not created")
  }

  *consume(consumer: string): Program {
    const { expect } = this.#stage
    this.#openReads++
    const [reply] = yield [`XREADGROUP GROUP group ${consumer} COUNT 5 BLOCK 500 STREAMS log >`]
    this.#openReads--
    if (reply === null || isError(reply)) return
    const ids = (reply as unknown as [[string, Entries]])[0][1].map(([id]) => id)
    for (const id of ids) {
      expect("I195", !this.delivered.has(id), `the entry ${id} was delivered twice`)
      this.delivered.set(id, consumer)
      this.#acknowledged.set(id, false)
    }
    const [count] = yield [`XACK log group ${ids.join(" ")}`]
    expect("I195", isError(count) || count === ids.length, `XACK has found ${String(count)} of ${ids.length} entries`)
    for (const id of ids) {
      if (isError(count)) this.#acknowledged.delete(id)
      else this.#acknowledged.set(id, true)
    }
  }

  check(via: string): void {
    const { cluster, expect } = this.#stage
    const [, groups, rows] = cluster.ask(via, "SELECT 3", "XINFO GROUPS log", "XPENDING log group - + 100000")
    const lastId = (groups as [Array<string>])[0][7]
    const read = (cluster.ask(via, "SELECT 3", `XRANGE log - ${lastId}`)[1] as Entries).map(([id]) => id)
    const pending = new Map((rows as Array<[string, string]>).map(([id, consumer]) => [id, consumer]))
    const lost = read.filter((id) => !pending.has(id) && !this.#acknowledged.has(id))
    expect("I195", lost.length === 0, `the entries ${lost.join()} are neither pending nor acknowledged`)
    const got = read.filter((id) => this.delivered.has(id))
    expect("I195", isDeepStrictEqual(new Set(got), new Set(this.delivered.keys())), "the group has gone back")
    expect("I195", read.length - got.length <= 5 * this.#openReads, "nobody has got a delivered entry")
    for (const [id, consumer] of pending) {
      const isRight = this.#acknowledged.get(id) !== true && (this.delivered.get(id) ?? consumer) === consumer
      expect("I195", isRight, `the entry ${id} is wrongly pending for ${consumer}`)
    }
  }
}

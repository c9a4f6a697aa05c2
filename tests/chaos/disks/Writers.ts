/** Writes through the client, each of which is noted in a ledger. */
import { until } from "@distkv/harness"
import { type DistKv, DistKvError } from "distkv/promises"
import { setTimeout as sleep } from "node:timers/promises"
import { atLeast, atMost, type Figure, info } from "../run/Report.ts"
import { Ledger } from "./Ledger.ts"

/** How many writes have ended in each way: "ok", or the code of an error. */
export type Tally = Map<string, number>

/** Some writes must have succeeded, and the others must have ended with the `allowed` code. */
export const judgeWrites = (name: string, tally: Tally, allowed?: string): ReadonlyArray<Figure> => [
  atLeast(name, tally.get("ok") ?? 0, 1, ""),
  ...[...tally].filter(([end]) => end !== "ok")
    .map(([end, count]) =>
      end === allowed ? info(`${name}: ${end}`, count, "") : atMost(`${name}: ${end}`, count, 0, "")
    )
]

export class Writers {
  readonly ledger: Ledger = new Ledger()
  acknowledgedBytes = 0
  private readonly kv: DistKv

  constructor(kv: DistKv) {
    this.kv = kv
  }

  /** Gives the keys one value of this size. Returns "ok", or the code of the error. */
  async set(keys: ReadonlyArray<string>, bytes: number): Promise<string> {
    const { change, value } = this.ledger.beginSet(keys, bytes)
    try {
      await (keys.length === 1 ? this.kv.set(keys[0]!, value) : this.kv.setMany(keys.map((key) => [key, value])))
    } catch (error) {
      if (!(error instanceof DistKvError) || error.code === "InvalidRequest") throw error
      if (error.applied === "no") change.outcome = "refused"
      return error.code
    }
    this.ledger.acknowledge(change)
    this.acknowledgedBytes += keys.length * bytes
    return "ok"
  }

  /** Repeats a write until it is acknowledged. */
  async insist(keys: ReadonlyArray<string>, bytes: number): Promise<void> {
    await until(`a write of ${keys[0]} is accepted`, 90_000, async () => {
      const end = await this.set(keys, bytes)
      if (end !== "ok") throw new Error(end)
      return true
    }, 200)
  }

  async deleteAll(prefix: string): Promise<void> {
    const change = this.ledger.beginDelete(prefix)
    await until(`${prefix} is deleted`, 90_000, async () => {
      const { more } = await this.kv.deleteRange({ prefix, limit: 10_000 })
      return more === true ? undefined : true
    })
    this.ledger.acknowledge(change)
  }
}

/** Runs so many writers while `body` runs. Each calls `write` again and again, with its number and a count. */
export const underWrites = async (
  writers: number,
  write: (writer: number, count: number) => Promise<string>,
  body: (tally: Tally) => Promise<unknown>
): Promise<Tally> => {
  const tally: Tally = new Map()
  const done = new AbortController()
  const loops = Array.from({ length: writers }, async (_, writer) => {
    for (let count = 0; !done.signal.aborted; count++) {
      const end = await write(writer, count)
      tally.set(end, (tally.get(end) ?? 0) + 1)
      if (end !== "ok") await sleep(100)
    }
  })
  await Promise.all([body(tally).finally(() => done.abort()), ...loops])
  return tally
}

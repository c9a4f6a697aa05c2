/** The engine beside `redis-server`. `DISTKV_SEEDS` sets the number of random runs, and `-t "seed 7:"` repeats one. */
import { isFull, listSeeds } from "@distkv/harness"
import { afterEach, assert, beforeEach, describe, expect, it } from "vitest"
import { commands, leftOut } from "../../src/commands/Table.ts"
import { createRandom, simplify, TestEngine } from "../engine/TestEngine.ts"
import { Comparison } from "./Comparison.ts"
import { playRandomRun } from "./RandomRun.ts"
import { hasRedisServer, type RedisServer, startRedisServer } from "./RedisServer.ts"
import { scripts, wideScripts } from "./Scripts.ts"

describe.runIf(hasRedisServer)("beside redis-server", { timeout: 180_000 }, () => {
  let server: RedisServer
  beforeEach(async () => {
    server = await startRedisServer()
  })
  afterEach(() => server.stop())

  it.each(listSeeds(isFull ? 200 : 3))(
    "seed %i: random requests get equal replies, and leave equal keys",
    async (seed) => {
      await expect(playRandomRun(server, seed, 10)).resolves.toBeUndefined()
    }
  )

  it.each(["2", "3"])("scripts give equal results and errors in RESP %s", async (protocol) => {
    const [ours, theirs] = [new TestEngine(), await server.connect()]
    ours.call(["HELLO", protocol])
    await theirs.call(["HELLO", protocol])
    for (const script of scripts) {
      const request = ["EVAL", script, "1", "key", "a\0\xff", ""]
      expect.soft([script, ours.call(request)]).toEqual([script, simplify(await theirs.call(request))])
    }
  })

  it("Lua's libraries treat numbers beyond 32 bits alike", async () => {
    const [ours, theirs] = [new TestEngine(), await server.connect()]
    for (const script of wideScripts) {
      const request = ["EVAL", script, "0"]
      expect.soft([script, ours.call(request)]).toEqual([script, simplify(await theirs.call(request))])
    }
  })

  it("large lists and sorted sets stay equal while they grow and shrink", async () => {
    const [comparison, random] = [new Comparison(), createRandom(1)]
    const peer = await comparison.connect(server)
    const send = (line: string): Promise<void> => comparison.send(peer, line.split(" "))
    const below = (size: number): number => Math.floor(random() * size)
    const many = (draw: () => string): string => Array.from({ length: 150 }, draw).join(" ")
    for (let i = 0; i < 120; i++) {
      const at = below(1500)
      if (i % 60 < 30) {
        await send(`${"LR"[i % 2]}PUSH l ${many(() => `${below(20)}`)}`)
        await send(`ZADD z ${many(() => `${(random() - 0.5) * 10 ** (below(40) - 20)} ${below(9000)}`)}`)
      } else for (const line of [`ZREMRANGEBYRANK z ${at} ${at + 300}`, `LREM l 0 ${below(20)}`]) await send(line)
      for (const line of [`LSET l ${at} x`, `LTRIM l ${i % 25 === 0 ? 600 : 1} -3`, "LPOS l x RANK -1 COUNT 0"]) {
        await send(line)
      }
      for (const line of [`LRANGE l ${at} ${at + 600}`, `ZRANGE z ${at} ${at + 50} WITHSCORES`, "ZCOUNT z -1 1"]) {
        await send(line)
      }
    }
    assert.isAbove(Number(comparison.ours.call("ZCARD z", peer.id)), 0)
  })

  it("a group has an equal lag as long as its stream loses no entry", async () => {
    const [ours, theirs, random] = [new TestEngine(), await server.connect(), createRandom(1)]
    const below = (size: number): number => Math.floor(random() * size)
    const send = async (line: string): Promise<void> => {
      expect([line, ours.call(line)]).toEqual([line, simplify(await theirs.call(line.split(" ")))])
    }
    for (let id = 1; id <= 200; id++) {
      await send(`XADD s ${id} field value`)
      const [group, from] = [`g${below(4)}`, ["0", "$", 1 + below(id)][below(3)]]
      const read = `XREADGROUP GROUP ${group} reader COUNT ${1 + below(30)} STREAMS s >`
      await send([`XGROUP CREATE s ${group} ${from}`, `XGROUP SETID s ${group} ${from}`][below(6)] ?? read)
      await send("XINFO GROUPS s")
    }
  })

  it("each command of Redis is in the table with its arity and keys, or is listed as left out", async () => {
    const [ours, theirs] = [new TestEngine(), await server.connect()]
    const names = (await theirs.call(["COMMAND", "LIST"]) as Array<string>).filter((name) => !name.includes("|"))
    const missing = names.filter((name) => !commands.some((command) => command.name.split("|")[0] === name))
    assert.sameMembers(missing.map((name) => name.toUpperCase()), Object.values(leftOut).flat())
    const request = ["COMMAND", "INFO", ...commands.map(({ name }) => name).filter((name) => name !== "client|setinfo")]
    const summarize = (reply: unknown): Array<string> =>
      (reply as Array<[string, number, Array<string>, ...Array<number>]>).map(([name, arity, flags, ...keys]) =>
        [name, arity, flags.includes("+write"), flags.includes("+noscript"), ...keys.slice(0, 3)].join(" ")
      )
    expect(summarize(ours.call(request))).toEqual(summarize(simplify(await theirs.call(request))))
  })
})

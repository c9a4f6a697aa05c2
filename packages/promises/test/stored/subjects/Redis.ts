/** Redis keys of each type. Those of the checkpoint are in an image, and the others in the journal. */
import assert from "node:assert/strict"
import { askRedis } from "../askRedis.ts"
import { listNames, type Part, type Site, type Subject, waitFor } from "../Subject.ts"

/** A time in the year 3000. */
const farAt = 32_503_680_000_000

const tell = async ({ kv, run }: Site, part: Part, commands: ReadonlyArray<string>): Promise<string> => {
  const { url } = (await run(kv.status)).redis!
  const replies = await askRedis(url, [`SELECT ${part === "state" ? 0 : 2}`, ...commands])
  assert.doesNotMatch(replies, /(^| )-[A-Z]/)
  return replies.slice("+OK ".length)
}

/** The commands that write a key, one that reads it, and the reply. */
const listCases = ({ has }: Site): ReadonlyArray<readonly [ReadonlyArray<string>, string, string]> => [
  [[`SET visits 40 PXAT ${farAt}`, "INCR visits"], "INCR visits", ":42"],
  [[], "PEXPIRETIME visits", `:${farAt}`],
  [["SET gone 1", "DEL gone"], "EXISTS gone", ":0"],
  [["HSET cart piano 1 sofa 2", "HDEL cart sofa"], "HGETALL cart", "*2 $5 piano $1 1"],
  [["RPUSH recent a b c", "LPOP recent"], "LRANGE recent 0 -1", "*2 $1 b $1 c"],
  [["SADD sizes 1 2", "SREM sizes 1"], "SMEMBERS sizes", "*1 $1 2"],
  [["ZADD scores 1.5 ann"], "ZRANGE scores 0 -1 WITHSCORES", "*2 $3 ann $3 1.5"],
  [["XADD events 1-1 sold piano"], "XRANGE events - +", "*1 *2 $3 1-1 *2 $4 sold $5 piano"],
  [["MULTI", "SET old a", "RENAME old new", "EXEC"], "GET new", "$1 a"],
  [[`EVAL "return redis.call('SET', 'scripted', 'b')" 0`], "GET scripted", "$1 b"],
  ...has("0.6.0")
    ? [
      [
        ["XGROUP CREATE events mailers 0", "XREADGROUP GROUP mailers ann STREAMS events >"],
        "XPENDING events mailers",
        "*4 :1 $3 1-1 $3 1-1 *1 *2 $3 ann $1 1"
      ] as const,
      [["PFADD visitors ann bob"], "PFCOUNT visitors", ":2"] as const
    ]
    : []
]

export const subject: Subject = {
  write: async (site, part) => {
    await waitFor("the Redis port", async () => (await site.run(site.kv.status)).redis !== undefined)
    await tell(site, part, listCases(site).flatMap(([writes]) => writes))
    if (part === "log") return
    // Only a long journal gets an image.
    await waitFor("an image", async () => {
      await tell(site, part, [`SET filler ${"x".repeat(60_000)}`, "DEL filler"])
      return (await listNames(site, "redis/image")).includes("")
    })
  },

  check: async (site, part) => {
    for (const [, read, reply] of listCases(site)) assert.equal(await tell(site, part, [read]), reply, read)
    assert.equal(await tell(site, part, ["DBSIZE"]), site.has("0.6.0") ? ":9" : ":8")
  }
}

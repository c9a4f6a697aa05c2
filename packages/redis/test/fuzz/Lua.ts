/** Fuzzes the libraries that scripts get. The first byte chooses a script, and `|` separates its arguments. */
import { strictEqual } from "node:assert"
import { countingClock, TestEngine } from "../engine/TestEngine.ts"

const scripts: ReadonlyArray<readonly [source: string, seed: string]> = [
  ["local v = cjson.decode(ARGV[1]) cmsgpack.pack(v) cjson.encode(v)", String.raw`{"a":[1.5e3,null,true,"\u00e9\n"]}`],
  [
    "local v = {cmsgpack.unpack(ARGV[1])} cmsgpack.pack(v) cjson.encode(v)",
    "\x81\xa1a\x93\xc3\xd1\x80\0\xca\x3f\0\0\0"
  ],
  ["cmsgpack.unpack_limit(unpack(ARGV))", "\x01\x02\x03|1|1"],
  ["struct.pack(unpack(ARGV)) struct.size(ARGV[1])", "!4>bi3<dc2|1|-2|0.5|ab"],
  ["struct.unpack(unpack(ARGV))", ">hsBc0f|ab\0\x01cdefg|1"],
  ["string.format(unpack(ARGV))", "%-20d %#x %s|5000000000|-1|a"],
  ["tonumber(unpack(ARGV)) bit.tohex(unpack(ARGV))", "123456789012|16"],
  ["string.gsub(unpack(ARGV))", "a(b)c|(%a-)%b()|%1"],
  ["return assert(loadstring(ARGV[1]))()", "redis.log(1, redis.sha1hex(1)) return {{map = {a = redis.call('ping')}}}"]
]

/** One engine takes all inputs, so that an input which spoils Lua for later scripts is noticed. */
const owner = new TestEngine({ monotonicMs: countingClock(), timeLimitMs: 10 })

export const fuzz = (input: Buffer): boolean => {
  const [source] = scripts[(input[0] ?? 0) % scripts.length]!
  const reply = owner.evaluate(source, ...input.toString("latin1", 1).split("|"))
  strictEqual(owner.evaluate("return redis.call('flushall')"), "+OK")
  owner.engine.takeEffects()
  owner.logs.length = 0
  return typeof reply !== "string" || !reply.startsWith("-")
}

export const listSeeds = (): Array<Uint8Array> =>
  scripts.map(([, seed], i) => Buffer.from(String.fromCharCode(i) + seed, "latin1"))

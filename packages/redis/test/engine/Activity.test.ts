/** `SLOWLOG`, `INFO`, `WAIT` and `HELP`. */
import { assert, it } from "vitest"
import { TestEngine } from "./TestEngine.ts"

const readInfo = (engine: TestEngine, section: string = "all"): Record<string, string> =>
  Object.fromEntries(String(engine.call(["INFO", section])).split("\r\n").map((line) => line.split(":")))

/** Each command takes `step.ms`. */
const withClock = () => {
  const step = { ms: 0, now: 0 }
  return { step, engine: new TestEngine({ elapsedMs: () => step.now += step.ms }) }
}

it("the slow log has the latest slow commands, shortened and without passwords", () => {
  const { engine, step } = withClock()
  engine.connect(1, { address: "127.0.0.1:5", name: "shop" })
  engine.call("SET quick 1")
  step.ms = 15
  engine.callAll(`SET slow ${"v".repeat(200)}; AUTH default secret; DEL ${"k ".repeat(40)}`)
  step.ms = 0
  const entry = (id: number, ...words: Array<string>) => [id, 1000, 15_000, words, "127.0.0.1:5", "shop"]
  assert.deepEqual(engine.call("SLOWLOG GET"), [
    entry(2, "DEL", ...Array.from({ length: 30 }, () => "k"), "... (10 more arguments)"),
    entry(1, "AUTH", "(redacted)", "(redacted)"),
    entry(0, "SET", "slow", `${"v".repeat(128)}... (72 more bytes)`)
  ])
  const replies = engine.callAll("CONFIG SET slowlog-max-len 2; SLOWLOG LEN; SLOWLOG RESET; SLOWLOG LEN")
  assert.deepEqual(replies, ["+OK", 2, "+OK", 0])
  engine.callAll("CONFIG SET slowlog-log-slower-than 0; PING; PING")
  assert.equal(engine.call("SLOWLOG LEN"), 2)
})

it("INFO counts commands, their time, hits and connections, until CONFIG RESETSTAT", () => {
  const { engine, step } = withClock()
  step.ms = 2
  engine.callAll("SET a 1; GET a; MGET a b c; LPUSH a x; GET")
  engine.call("GET b", 2)
  assert.include(readInfo(engine), {
    cmdstat_get: "calls=2,usec=4000,usec_per_call=2000.00,rejected_calls=1,failed_calls=0",
    cmdstat_lpush: "calls=1,usec=2000,usec_per_call=2000.00,rejected_calls=0,failed_calls=1",
    keyspace_hits: "2",
    keyspace_misses: "3",
    total_commands_processed: "5",
    total_connections_received: "2"
  })
  assert.notProperty(readInfo(engine, "default"), "cmdstat_get")
  engine.call("CONFIG RESETSTAT")
  assert.include(readInfo(engine), { keyspace_hits: "0", total_commands_processed: "1" })
})

it("INFO has the commands of the last second", () => {
  const engine = new TestEngine()
  for (let i = 0; i < 500; i++, engine.now += 10) engine.call("PING")
  assert.equal(readInfo(engine)["instantaneous_ops_per_sec"], "100")
  engine.now += 600_000
  assert.equal(readInfo(engine)["instantaneous_ops_per_sec"], "0")
})

it.for([[1, 0], [2, 1], [3, 1], [5, 2]])("with %i voters, WAIT counts %i other copies", ([voters, copies]) => {
  const engine = new TestEngine()
  engine.engine.setVoters(voters!)
  assert.equal(engine.call("WAIT 9 0"), copies)
})

it("the HELP that an error advises lists the subcommands", () => {
  const engine = new TestEngine()
  assert.match(String(engine.call("CLIENT TRACKING on")), /Try CLIENT HELP/)
  assert.includeMembers(engine.call("CLIENT HELP") as Array<string>, ["+LIST", "+KILL"])
})

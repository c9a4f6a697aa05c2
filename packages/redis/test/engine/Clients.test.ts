import { assert, describe, it } from "vitest"
import { mayWrite } from "../../src/commands/Table.ts"
import { restore, simplify, TestEngine } from "./TestEngine.ts"

const nullArray = { kind: "nullArray" }

/** Only the clients that were reported as changed move. */
const handOver = (owner: TestEngine): TestEngine => {
  const next = restore(owner.engine.takeEffects())
  for (const id of owner.engine.takeChangedClients()) next.connect(id, owner.engine.stateOf(id))
  return next
}

describe("at a change of owner", () => {
  it("a client keeps its database, protocol, name, subscriptions, transaction and scripts", () => {
    const owner = new TestEngine()
    const sha = String(owner.call("SCRIPT LOAD 'return 7'"))
    owner.callAll("HELLO 3 SETNAME me; SELECT 2; SET a 1; PSUBSCRIBE c*; MULTI")
    owner.engine.takeChangedClients()
    owner.call("INCR a")
    const next = handOver(owner)
    next.call("PUBLISH c1 hi", 2)
    assert.deepEqual(simplify(next.take(1)), [{ push: ["pmessage", "c*", "c1", "hi"] }])
    assert.deepEqual(next.callAll(`EXEC; CLIENT GETNAME; EVALSHA ${sha} 0`), [[2], "me", 7])
  })

  it("a WATCH aborts, once", () => {
    const owner = new TestEngine()
    owner.call("WATCH a")
    assert.deepEqual(handOver(owner).callAll("MULTI; EXEC; MULTI; EXEC"), ["+OK", nullArray, "+OK", []])
  })

  it.each(["BLPOP a 1", "XREAD BLOCK 1000 STREAMS a $"])("%s keeps waiting until its deadline", (request) => {
    const owner = new TestEngine()
    owner.call(request)
    owner.call("SET a other", 2)
    const next = handOver(owner)
    next.now += 600
    assert.isUndefined(next.call(request))
    assert.equal(next.engine.nextTickAt(), owner.now + 1000)
    next.engine.tick(owner.now + 999)
    assert.isEmpty(next.take(1))
    next.engine.tick(owner.now + 1000)
    assert.deepEqual(simplify(next.take(1)), [nullArray])
  })

  it("XREAD misses no entry that comes before it is sent again", () => {
    const owner = new TestEngine()
    owner.callAll("XADD s 1 a b; XREAD BLOCK 0 STREAMS s $")
    const next = handOver(owner)
    next.call("XADD s 2 c d", 2)
    assert.deepEqual(next.call("XREAD BLOCK 0 STREAMS s $"), [["s", [["2-0", ["c", "d"]]]]])
  })
})

it("blocked clients are served in order and through chains of moves, unless they have left", () => {
  const owner = new TestEngine()
  for (const [i, request] of ["BLPOP a 0", "BRPOPLPUSH a b 0", "BLPOP a 0", "BLPOP b 0"].entries()) {
    owner.call(request, i + 2)
  }
  owner.engine.disconnect(2)
  owner.call("RPUSH a job")
  assert.deepEqual([2, 3, 4, 5].map((client) => owner.take(client)), [[], ["job"], [], [["b", "job"]]])
})

it("a client that waits for a list is served when SORT replaces a key of another type", () => {
  const owner = new TestEngine()
  owner.call("BLPOP a 0", 2)
  owner.call("SADD a 1")
  assert.isEmpty(owner.take(2))
  owner.call("SORT a STORE a")
  assert.deepEqual(owner.take(2), [["a", "1"]])
})

it("SWAPDB serves a blocked client", () => {
  const owner = new TestEngine()
  owner.call("BLPOP a 0", 2)
  owner.callAll("SELECT 1; RPUSH a job; SWAPDB 1 0")
  assert.deepEqual(owner.take(2), [["a", "job"]])
})

it.each(["SET a 1", "DEL a", "FLUSHALL", "SWAPDB 0 1", "SET b 1; DEL b", "SET c 1; RENAME c b", "PEXPIRE a 9"])(
  "a WATCH aborts after %s",
  (requests) => {
    const owner = new TestEngine()
    owner.callAll("SELECT 1; SET a 2; SELECT 0; SET a 1; WATCH a b; MULTI")
    owner.callAll(requests, 2)
    assert.deepEqual(owner.call("EXEC"), nullArray)
  }
)

it("a WATCH aborts if its key expires, but not if that had expired before", () => {
  const owner = new TestEngine()
  owner.callAll("SET a 1 PX 5; WATCH a; MULTI")
  owner.now += 10
  assert.deepEqual(owner.callAll("WATCH a; MULTI; EXEC", 2).at(-1), [])
  assert.deepEqual(owner.call("EXEC"), nullArray)
})

it("CLIENT KILL and QUIT close connections, and end their subscriptions", () => {
  const owner = new TestEngine()
  owner.connect(2, { address: "127.0.0.1:9" })
  owner.callAll("CLIENT SETNAME worker; SUBSCRIBE a", 2)
  assert.match(String(owner.call("CLIENT LIST TYPE pubsub")), /^id=2 addr=127.0.0.1:9 .*name=worker .*sub=1 .*\n$/)
  assert.deepEqual(owner.callAll("CLIENT KILL TYPE normal; CLIENT KILL ID 2; PUBLISH a b; QUIT"), [0, 1, 0, "+OK"])
  assert.deepEqual(owner.closed, [2, 1])
})

it("what is left out has an error that says so, and is logged once without its arguments", () => {
  const owner = new TestEngine()
  assert.include(owner.callAll("geoadd secret; GEOADD secret")[1], "distkv does not support geospatial indexes")
  assert.include(owner.call("CONFIG SET maxmemory 1"), "takes its settings when it starts")
  assert.deepEqual(owner.logs, ['A Redis client sent the command "GEOADD", which distkv lacks.'])
})

it("INFO and CONFIG GET tell what clients ask when they connect", () => {
  const owner = new TestEngine()
  owner.call("SET a 1 EX 5")
  const expected = [
    "redis_version:7.0.15",
    "loading:0",
    "maxmemory_policy:noeviction",
    "db0:keys=1,expires=1,avg_ttl=0"
  ]
  assert.includeMembers(String(owner.call("INFO")).split("\r\n"), expected)
  assert.deepEqual(owner.call("CONFIG GET *-policy"), ["maxmemory-policy", "noeviction"])
})

it("only requests without effects may be repeated", () => {
  const names = ["get", "Incr", "EXEC", "evalsha", "PUBLISH", "BLPOP", "XREAD", "PING", "unknown"]
  assert.deepEqual(names.filter((name) => !mayWrite([name])), ["get", "XREAD", "PING", "unknown"])
})

it.each(["READONLY", "readwrite", "ASKING", "CLUSTER INFO"])(
  "%s gets the error of Redis without cluster mode",
  (text) => {
    assert.strictEqual(new TestEngine().call(text), "-ERR This instance has cluster support disabled")
  }
)

/** Random and damaged requests for every method. The seeds are fixed. */
import { DistKvLayer } from "@distkv/core"
import { isFull } from "@distkv/harness"
import { makePrng, type Prng } from "@distkv/simulator"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import { inspect } from "node:util"
import type { Method } from "../../../src/etcd/calls/Method.ts"
import { Status, statuses } from "../../../src/etcd/calls/Status.ts"
import { JsonObjects } from "../../../src/etcd/json/JsonObjects.ts"
import { parseRequest } from "../../../src/etcd/json/ParseRequest.ts"
import { methods } from "../../../src/etcd/Methods.ts"
import { decode, Malformed } from "../../../src/etcd/wire/Decode.ts"
import { encode } from "../../../src/etcd/wire/Encode.ts"
import { prefixBytes } from "../../../src/etcd/wire/Framing.ts"
import { layouts } from "../../../src/etcd/wire/Layout.ts"
import { testLimitMs } from "../../process/TestNode.ts"
import { until } from "../cluster/Nodes.ts"
import { type Ended, type Etcd, type Message, onEtcd } from "../Etcd.ts"
import { administer } from "./Admin.ts"
import { drawMessage } from "./Drawing.ts"
import { listMethods, nameMethod, openOver, type Transport, transports, writeJson } from "./Transports.ts"

const scale = isFull ? 20 : 1

const damage = (prng: Prng, message: Uint8Array, likely: Uint8Array): Buffer => {
  const bytes = Buffer.from(message)
  for (let count = prng.int(1, 3); count > 0 && bytes.length > 0; count--) {
    const at = prng.int(0, Math.min(bytes.length - 1, prng.pick([12, 60, Infinity])))
    bytes[at] = prng.pick([...likely, bytes[at]! + 1, bytes[at]! - 1, prng.int(0, 255)])
  }
  return prng.int(0, 9) === 0 ? bytes.subarray(0, prng.int(0, bytes.length)) : bytes
}

const withFields = methods.filter(({ request }) => request !== "Empty")

describe("a damaged request is refused, or read as a valid one", () => {
  it("in protobuf", () => {
    const prng = makePrng(1)
    const outcomes = new Set<boolean>()
    for (let round = 0; round < 2500 * scale; round++) {
      const { request: name } = prng.pick(withFields)
      const read = decode(
        name,
        damage(prng, encode(name, drawMessage(prng, layouts[name])), Buffer.from([0, 128, 255]))
      )
      outcomes.add(read instanceof Malformed)
      if (!(read instanceof Malformed)) assert.notInstanceOf(decode(name, encode(name, read)), Malformed)
    }
    assert.strictEqual(outcomes.size, 2)
  })

  it("in JSON", () => {
    const prng = makePrng(2)
    const outcomes = new Set<boolean>()
    for (let round = 0; round < 2500 * scale; round++) {
      const method = prng.pick(withFields)
      const text = writeJson(method, drawMessage(prng, layouts[method.request]))
      const objects = new JsonObjects()
      objects.add(damage(prng, Buffer.from(text), Buffer.from('"\\{}[],:9-e.')))
      const found = objects.take()
      const read = typeof found === "string" ? parseRequest(method.request, found) : found
      outcomes.add(read instanceof Status)
      if (read instanceof Uint8Array) {
        assert.notInstanceOf(decode(method.request, read.subarray(prefixBytes)), Malformed)
      }
    }
    assert.strictEqual(outcomes.size, 2)
  })
})

/** The keys around the prefix `in/`. Their values, and the names of some, must never be seen. */
const outside = ["\0", "in", "in.SECRET", "in0", "in0/SECRET", "out/", "out/a", "out/SECRET", "z"]

/** The caller has the prefix `in/` and the lease 78. The lease 77 is somebody else's. */
const prepare = Effect.fnUntraced(function*(etcd: Etcd, transport: Transport, keys: ReadonlyArray<string>) {
  const admin = yield* administer(etcd)
  yield* admin.create("other", "read")
  const token = yield* admin.create("tenant", "write", "in/")
  yield* etcd.kv.leases.grant({ id: 77, ttl: "1 hour" })
  yield* etcd.call("Lease.LeaseGrant", { ID: 78, TTL: 3600 }, { metadata: { token } })
  const writeOutside = etcd.kv.txn({ then: keys.map((key) => ({ set: { key, value: "SECRET", lease: 77 } })) })
  const readOutside = Effect.map(etcd.kv.getMany(outside), ({ entries }) => entries.map((one) => one?.modRevision))
  const open = (method: Method, request: Message) => openOver(transport, etcd)(method, token, request)
  yield* writeOutside
  return { ...admin, open, readOutside, writeOutside }
})

/** Without what differs between any two nodes. */
const print = (outcome: Message | Ended): string =>
  JSON.stringify(outcome, function(this: Message, name, value) {
    if (["cluster_id", "member_id", "TTL"].includes(name)) return undefined
    if (this[name] instanceof Uint8Array) return Buffer.from(this[name]).toString()
    return typeof value === "bigint" ? `${value}` : value
  })

const isEndless = ({ kind, pool }: Method): boolean => kind !== "unary" || pool === "watches"

/** Leases have known ids, and do not end by themselves. */
const drawRequest = (prng: Prng, method: Method): Message => ({
  ...drawMessage(prng, layouts[method.request]),
  ...(method.request === "LeaseGrantRequest" && { ID: prng.pick([1, 5, 77, 78, -1]), TTL: 3600 })
})

// The methods do not know their transport, so the usual test takes one for each.
describe.each(transports)("a token with a prefix, over %s,", (transport) => {
  const seed = transports.indexOf(transport)

  it.live.runIf(isFull || transport === "gRPC")(
    "gets the same answers whatever is outside, and changes nothing there",
    () =>
      onEtcd(function*(full) {
        yield* onEtcd(function*(bare) {
          const nodes = [yield* prepare(full, transport, outside), yield* prepare(bare, transport, ["far"])] as const
          const before = yield* nodes[0].readOutside
          const prng = makePrng(seed)
          const single = listMethods(transport).filter((one) =>
            /\.(KV|Lease|Lock|Election)\//.test(one.path) && !isEndless(one)
          )
          const ofKv = single.filter(({ path }) => path.includes(".KV/"))
          for (let round = 0; round < 150 * scale; round++) {
            const method = prng.pick(prng.int(0, 2) === 0 ? single : ofKv)
            const request = drawRequest(prng, method)
            const [first, second] = yield* Effect.forEach(nodes, ({ open }) =>
              Effect.scoped(
                Effect.flatMap(
                  open(method, request),
                  ({ next }) => Effect.match(next, { onSuccess: print, onFailure: print })
                )
              ))
            const what = `${nameMethod(method)} ${inspect(request, { depth: 20 })}`
            assert.strictEqual(first, second, what)
            assert.notInclude(first, statuses.defect.message, what)
          }
          assert.deepStrictEqual(yield* nodes[0].readOutside, before)
          yield* nodes[0].untilIdle
        }, { node: Layer.fresh(DistKvLayer.memory) })
      }),
    testLimitMs
  )

  it.live.runIf(isFull || transport === "JSON")(
    "sees nothing of the outside in streams, locks and the other methods",
    () =>
      onEtcd(function*(etcd) {
        const node = yield* prepare(etcd, transport, outside)
        const prng = makePrng(seed)
        const seen: Array<string> = []
        const calls: Array<Fiber.Fiber<unknown>> = []
        const others = listMethods(transport).filter((one) => one.request !== "Empty" && one.role !== "public")
        for (let round = 0; round < 80 * Math.min(scale, 5); round++) {
          const method = prng.pick(prng.int(0, 3) === 0 ? others : others.filter(isEndless))
          const { next, send } = yield* node.open(method, drawRequest(prng, method))
          if (method.kind === "duplex") { for (let more = 0; more < 8; more++) yield* send(drawRequest(prng, method)) }
          const note = (outcome: Message | Ended) =>
            Effect.sync(() => seen.push(`${nameMethod(method)} ${print(outcome)}`))
          calls.push(yield* Effect.forkChild(Effect.catch(Effect.forever(Effect.flatMap(next, note)), note)))
          if (round % 10 === 9) yield* Effect.andThen(node.writeOutside, etcd.kv.set("in/a", "open"))
        }
        const write = Effect.andThen(node.writeOutside, etcd.kv.set("in/a", "open"))
        yield* until(write, () => seen.some((line) => /^Watch.*"open"/.test(line)))
        const before = yield* node.readOutside
        yield* node.revoke("tenant")
        yield* Fiber.joinAll(calls)
        assert.isEmpty(seen.filter((line) => line.includes("SECRET") || line.includes(statuses.defect.message)))
        assert.deepStrictEqual(yield* node.readOutside, before)
        yield* node.untilIdle
      })
  )
})

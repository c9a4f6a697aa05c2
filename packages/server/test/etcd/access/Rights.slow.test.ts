/** Every method of the node's table, over gRPC and JSON, with every role, inside and outside the prefixes. */
import { AccessRole } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { isDeepStrictEqual } from "node:util"
import type { Method } from "../../../src/etcd/calls/Method.ts"
import { methods } from "../../../src/etcd/Methods.ts"
import { until } from "../../network/ReachableNode.ts"
import { type Ended, type Etcd, type Message, onEtcd } from "../Etcd.ts"
import { type Admin, administer } from "./Admin.ts"
import { makeSamples, type Sample } from "./Samples.ts"
import { listMethods, nameMethod, openOver, type Transport, transports } from "./Transports.ts"

interface Who {
  readonly name: string
  readonly token: string | null
  readonly lease: number
  readonly role?: AccessRole
  readonly hasPrefixes?: boolean
}

const grant = ({ call }: Etcd, token: string) =>
  Effect.map(call("Lease.LeaseGrant", { TTL: 3600 }, { metadata: { token } }), ({ ID }): number => ID)

const makeCallers = Effect.fnUntraced(function*(etcd: Etcd, { create, revoke }: Admin) {
  const revoked = yield* create("old", "admin")
  const all: Array<Who> = [{ name: "nobody", token: null, lease: 1 }, { name: "revoked", token: revoked, lease: 1 }]
  for (const role of AccessRole.literals) {
    for (const prefixes of role === "admin" ? [[]] : [[], ["in/"]]) {
      const name = `${role}-${prefixes.length}`
      const token = yield* create(name, role, ...prefixes)
      const lease = role === "read" ? 1 : yield* grant(etcd, token)
      all.push({ name, role, token, lease, hasPrefixes: prefixes.length > 0 })
    }
  }
  yield* revoke("old")
  return all
})

const denied = "7 etcdserver: permission denied"

/** Null if the caller may make the request. */
const findRefusal = ({ isWide, needs }: Sample, { hasPrefixes, role, token }: Who, area: string): string | null => {
  if (needs === "public") return null
  if (role === undefined) {
    return token === null
      ? "3 etcdserver: user name is empty"
      : "16 etcdserver: invalid auth token"
  }
  if (AccessRole.literals.indexOf(role) < AccessRole.literals.indexOf(needs)) return denied
  return hasPrefixes === true && (isWide === true || area === "out") ? denied : null
}

const describeEnd = ({ code, details }: Ended): string => `${code} ${details}`

/** A watch is refused within its stream. */
const describeReply = ({ cancel_reason: reason }: Message): string =>
  reason === "rpc error: code = PermissionDenied desc = etcdserver: permission denied" ? denied : `0 ${reason ?? ""}`

const findSamples = (method: Method, area: string, lease = 1, revision = 1): ReadonlyArray<Sample> =>
  makeSamples({ area, lease, revision })[nameMethod(method)] ?? assert.fail(`add ${nameMethod(method)} to Samples.ts`)

const check = Effect.fnUntraced(
  function*(etcd: Etcd, transport: Transport, method: Method, place: number, who: Who, area: string) {
    const { revision } = yield* etcd.kv.set(`${area}/k`, "v")
    const sample = findSamples(method, area, who.lease, revision)[place]!
    const { next } = yield* openOver(transport, etcd)(method, who.token, sample.request)
    const outcome = yield* Effect.match(next, { onSuccess: describeReply, onFailure: describeEnd })
    const what = `${who.name}: ${nameMethod(method)} ${JSON.stringify(sample.request)}: ${outcome}`
    const isForPatroni = transport === "JSON" && nameMethod(method) === "Cluster.MemberList" && who.token === null
    const refusal = isForPatroni ? null : findRefusal(sample, who, area)
    if (refusal === null) {
      return assert.match(outcome, sample.code === undefined ? /^0 $/ : RegExp(`^${sample.code} `), what)
    }
    assert.strictEqual(outcome, refusal, what)
    assert.strictEqual((yield* etcd.kv.status).revision, revision, what)
  },
  Effect.scoped
)

it("each sample is for a method", () =>
  assert.sameMembers(Object.keys(makeSamples({ area: "in", lease: 1, revision: 1 })), methods.map(nameMethod)))

describe.each(transports)("over %s", (transport) => {
  it.live("the rights of each role and prefix hold for each method", () =>
    onEtcd(function*(etcd) {
      const admin = yield* administer(etcd)
      const callers = yield* makeCallers(etcd, admin)
      for (const method of listMethods(transport)) {
        const outside = findSamples(method, "out")
        for (const [place, sample] of findSamples(method, "in").entries()) {
          for (const who of callers) {
            yield* check(etcd, transport, method, place, who, "in")
            if (who.hasPrefixes !== true || isDeepStrictEqual(sample, outside[place])) continue
            yield* check(etcd, transport, method, place, who, "out")
          }
        }
      }
      yield* admin.untilIdle
    }))

  it.live("each stream and each waiter ends when its token is revoked", () =>
    onEtcd(function*(etcd) {
      const { create, gate, revoke, untilIdle } = yield* administer(etcd)
      yield* create("other", "read")
      // The samples of locks and elections wait behind this key.
      yield* etcd.kv.set("in/1/first", "v")
      for (const method of listMethods(transport)) {
        const [{ code, needs, request: sent }] = findSamples(method, "in", 0) as [Sample]
        if ((method.kind === "unary" && method.pool !== "watches") || needs === "public" || code === 12) continue
        const { next } = yield* openOver(transport, etcd)(method, yield* create("brief", "write", "in/"), sent)
        const ended = yield* Effect.forkChild(Effect.flip(Effect.forever(next)))
        yield* until("the call is admitted", () => gate.pools[method.pool].used > 0)
        yield* revoke("brief")
        assert.strictEqual(describeEnd(yield* Fiber.join(ended)), "16 etcdserver: invalid auth token", method.path)
        yield* untilIdle
      }
    }))
})

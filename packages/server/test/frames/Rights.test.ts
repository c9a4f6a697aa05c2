/** Every call and stream of the frames, with every role, inside and outside the prefixes. */
import { requestNames } from "@distkv/client/internal"
import { AccessRole } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { type Guarded, onGuarded } from "../access/Guarded.ts"
import { ask, connect, findOutcome } from "./Clients.ts"
import { makeSamples, type Sample } from "./Samples.ts"

const rank = (role: AccessRole): number => AccessRole.literals.indexOf(role)

const expect = ({ fails = "ok", needs, reach }: Sample, role: AccessRole, hasPrefixes: boolean, area: string): string =>
  rank(role) < rank(needs) || (hasPrefixes && (reach === "wide" || (reach === "area" && area === "out")))
    ? "Forbidden"
    : fails

const callers = [["read", false], ["read", true], ["write", false], ["write", true], ["admin", false]] as const

const check = Effect.fnUntraced(function*({ create, kv, url }: Guarded, role: AccessRole, hasPrefixes: boolean) {
  const client = yield* connect(url, yield* create(`${role}-${hasPrefixes}`, role, ...hasPrefixes ? ["in/"] : []))
  const lease = role === "read" ? 2 : (yield* client.kv.leases.grant({ ttl: "1 hour" })).id
  const session = role === "read" ? "2" : (yield* client.kv.openSession()).session
  for (const area of ["in", "out"] as const) {
    const samples = makeSamples({ area, lease, session })
    for (const name of requestNames) {
      assert.isNotEmpty(samples[name], `add ${name} to Samples.ts`)
      for (const sample of samples[name]) {
        const { revision } = yield* kv.set(`${area}/k`, "v")
        const outcome = yield* findOutcome(ask(client.link, sample.request))
        assert.strictEqual(outcome, expect(sample, role, hasPrefixes, area), JSON.stringify(sample))
        if (outcome === "Forbidden") assert.strictEqual((yield* kv.status).revision, revision)
      }
    }
  }
})

// fails-with: frames-serve-with-all-rights
it.live("every call and stream keeps to each role and prefix", () =>
  onGuarded(function*(node) {
    for (const [role, hasPrefixes] of callers) yield* check(node, role, hasPrefixes)
  }))

it.live("without a valid token, every call and stream is refused, and nothing is told about the node", () =>
  onGuarded(function*({ create, kv, tokens, url }) {
    const revoked = yield* create("old", "admin")
    yield* create("other", "read")
    yield* tokens.revoke("old")
    const { revision } = yield* kv.status
    const samples = Object.values(makeSamples({ area: "in", lease: 1, session: "2" })).flat()
    for (const token of [null, revoked, "dkv_unknown"]) {
      const { link, losses, roles } = yield* connect(url, token)
      const all = samples.map(({ request }) => findOutcome(ask(link, request)))
      assert.deepStrictEqual(new Set(yield* Effect.all(all, { concurrency: "unbounded" })), new Set(["Unauthorized"]))
      assert.deepInclude(losses[0], { _tag: "Forbidden", denied: "Unauthorized" })
      assert.isEmpty(roles)
    }
    assert.strictEqual((yield* kv.status).revision, revision)
  }))

// fails-with: frames-skip-the-rate-limit
it.live("each call counts against the rate limit", () =>
  onGuarded(function*({ create, url }) {
    const { kv } = yield* connect(url, yield* create("caller", "write"))
    const sets = Array.from({ length: 50 }, () => findOutcome(kv.set("k", "v")))
    const outcomes = yield* Effect.all(sets, { concurrency: "unbounded" })
    assert.deepStrictEqual(outcomes.slice(0, 2), ["ok", "ok"])
    assert.isAbove(outcomes.filter((outcome) => outcome === "Overloaded").length, 25)
  }, { rateLimit: 2 }))

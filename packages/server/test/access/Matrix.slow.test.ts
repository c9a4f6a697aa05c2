/** Every route of the route table, with every role, inside and outside the prefixes. */
import { AccessRole } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { resources } from "../../src/http/routes/RouteTable.ts"
import { type Guarded, onGuarded } from "./Guarded.ts"
import { type Sample, samples } from "./Samples.ts"

interface Who {
  readonly name: string
  readonly token: string | null
  readonly role?: AccessRole
  readonly hasPrefixes?: boolean
}

const callersOf = Effect.fnUntraced(function*({ create, tokens }: Guarded) {
  const all: Array<Who> = [{ name: "nobody", token: null }, { name: "revoked", token: yield* create("old", "admin") }]
  for (const role of AccessRole.literals) {
    all.push({ name: role, role, token: yield* create(role, role) })
    if (role === "admin") continue
    const token = yield* create(`${role}-in`, role, "in/", "lock/in/", "election/in/")
    all.push({ name: `${role} with prefixes`, role, token, hasPrefixes: true })
  }
  yield* tokens.revoke("old")
  return all
})

const expected = ({ isWide, needs, status = 200 }: Sample, { hasPrefixes, role }: Who, area: string): number => {
  if (needs === "public") return status
  if (role === undefined) return 401
  if (AccessRole.literals.indexOf(role) < AccessRole.literals.indexOf(needs)) return 403
  return hasPrefixes === true && (isWide === true || area === "out") ? 403 : status
}

const filled = Effect.fnUntraced(function*({ clientOf }: Guarded, sample: Sample, { role, token }: Who, area: string) {
  const text = JSON.stringify(sample)
  const own = token !== null && (role === "write" || role === "admin") ? yield* clientOf(token) : null
  const lease = own !== null && text.includes("LEASE") ? (yield* own.leases.grant({ ttl: "1 hour" })).id : 1
  const session = own !== null && text.includes("SESSION") ? (yield* own.openSession()).session : "2"
  return JSON.parse(text.replaceAll("AREA", area).replaceAll("LEASE", `${lease}`).replace("SESSION", session)) as Sample
})

const check = Effect.fnUntraced(
  function*(node: Guarded, method: string, sample: Sample, who: Who, area: string, isPosted = false) {
    const sent = yield* filled(node, sample, who, area)
    const { revision } = yield* node.kv.set(`${area}/k`, "v")
    const posted = `POST ${sent.target}${sent.target?.includes("?") === true ? "&" : "?"}method=${method}`
    const { headers, status, text } = yield* node.ask(who.token, isPosted ? posted : `${method} ${sent.target}`, sent)
    const what = `${who.name}: ${method} ${JSON.stringify(sent)}: ${text.slice(0, 200)}`
    assert.strictEqual(status, expected(sample, who, area), what)
    if (status !== 401 && status !== 403) return
    assert.strictEqual((yield* node.kv.status).revision, revision, what)
    assert.strictEqual(headers.has("www-authenticate"), status === 401)
    if (method !== "HEAD") assert.include(text, `"code":"${status === 401 ? "Unauthorized" : "Forbidden"}"`)
  }
)

describe("the rights of each role and prefix", () => {
  for (const [path, { routes }] of resources) {
    it.live(`hold on ${path}`, () =>
      onGuarded(function*(node) {
        const callers = yield* callersOf(node)
        for (const method of routes.keys()) {
          const known = samples[`${method === "HEAD" ? "GET" : method} ${path}`] ?? []
          assert.isNotEmpty(known, `add ${method} ${path} to Samples.ts`)
          for (const sample of method === "HEAD" ? known.slice(0, 1) : known) {
            const areas = JSON.stringify(sample).includes("AREA") ? ["in", "out"] : ["in"]
            for (const who of callers) {
              for (const area of areas) {
                yield* check(node, method, { target: path, ...sample }, who, area)
                if (method !== "PUT" && method !== "DELETE") continue
                yield* check(node, method, { target: path, ...sample }, who, area, true)
              }
            }
          }
        }
      }))
  }
})

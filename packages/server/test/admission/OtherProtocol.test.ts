/** A protocol other than HTTP needs only the `Backend` and the gate. */
import { DistKv, DistKvLayer, type ServiceError } from "@distkv/core"
import { backendFor } from "@distkv/core/internal"
import { assert, it } from "@effect/vitest"
import { Effect, Logger, Redacted, Stream } from "effect"
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { Ticket } from "../../src/access/admission/Ticket.ts"
import { Caller } from "../../src/access/Caller.ts"
import { type Gate, openGate } from "../../src/access/Gate.ts"
import { createToken, listTokens, revokeToken } from "../../src/access/TokenAdministration.ts"

const connection = {}

/** The steps that the gate asks of a server. */
const serve = <A>(
  gate: Gate,
  secret: string | undefined,
  call: (caller: Caller) => Effect.Effect<A, ServiceError>
): Effect.Effect<A, ServiceError> =>
  Effect.gen(function*() {
    if (gate.isInDoubt(gate.identify(connection, secret))) yield* gate.catchUp("leader", 30_000)
    const caller = gate.identify(connection, secret)
    if (!(caller instanceof Caller)) return yield* caller
    const ticket = new Ticket(caller.account)
    const revoked = Effect.callback<never, ServiceError>((resume) =>
      ticket.whenRevoked((why) => resume(Effect.fail(why)))
    )
    const refusal = caller.refusal("read") ?? ticket.take("otherCalls", 1)
    const answer = refusal === null ? Effect.raceFirst(revoked, call(caller)) : Effect.fail(refusal)
    return yield* Effect.ensuring(answer, Effect.sync(() => ticket.close()))
  })

it.live("another protocol serves calls with rights", () =>
  Effect.gen(function*() {
    const operator = "dkv_operator_test"
    const backend = backendFor(yield* DistKv, Effect.runFork)
    const gate = yield* openGate(backend, "0.0.0.0", { operatorToken: Redacted.make(operator) })
    const asked = { name: "shop", role: "write", prefixes: ["shop/", "lock/shop/"], expiresAt: null } as const
    const { secret } = yield* serve(gate, operator, (caller) => createToken(caller, asked, {}))
    const callsOn = (key: string): ReadonlyArray<(caller: Caller) => Effect.Effect<unknown, ServiceError>> => [
      ({ backend }) => Effect.callback((resume) => void backend.set(key, "v", undefined, resume)),
      ({ backend }) => Effect.callback((resume) => void backend.get(key, undefined, resume)),
      ({ backend }) => Effect.callback((resume) => void backend.txn({ then: [{ get: { key } }] }, undefined, resume)),
      ({ backend }) => Effect.scoped(backend.copy({ prefix: key })),
      ({ backend }) => Stream.runHead(backend.watch({ key })),
      ({ backend }) => backend.kv.deleteRange({ prefix: key }),
      ({ queues }) => queues.queueOf(key, undefined)
    ]
    for (const call of callsOn("shop/a")) yield* serve(gate, secret, call)
    const forbidden = [
      ...callsOn("other/a"),
      (caller: Caller) => listTokens(caller, {}),
      (caller: Caller) => Stream.runDrain(caller.backend.kv.snapshot())
    ]
    for (const call of forbidden) {
      assert.deepInclude(yield* Effect.flip(serve<unknown>(gate, secret, call)), { denied: "Forbidden" })
    }
    assert.strictEqual((yield* Effect.flip(serve(gate, undefined, () => Effect.void)))._tag, "Unauthorized")
    const [ended] = yield* Effect.all([
      Effect.flip(serve(gate, secret, () => Effect.never)),
      serve(gate, operator, (caller) => revokeToken(caller, "shop", {}))
    ], { concurrency: 2 })
    assert.include(ended.message, "was revoked")
    assert.strictEqual(gate.pools.otherCalls.used, 0)
  }).pipe(Effect.scoped, Effect.provide([DistKvLayer.memory, Logger.layer([])])))

it("the gate imports nothing of HTTP", () => {
  const folder = join(import.meta.dirname, "../../src/access")
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".ts"))
  assert.include(files, "Gate.ts")
  for (const file of files) assert.notMatch(readFileSync(join(folder, file), "utf8"), /from "[^"]*\bhttp/, file)
})

/** The service `Auth`. Tokens are the users, and a token's secret is both its password and what its calls send. */
import type { ReadError } from "@distkv/core"
import { Effect } from "effect"
import { Ticket } from "../../access/admission/Ticket.ts"
import { Caller } from "../../access/Caller.ts"
import { type Call, type Method, unary } from "../calls/Method.ts"
import { type Failure, statuses } from "../calls/Status.ts"
import type { Received, Sent } from "../wire/MessageTypes.ts"

/** It has no rights of its own, so that only the password counts. */
const newConnection = (): object => ({})

/** The wait cannot be cancelled, so it counts to its end. */
const catchUp = (call: Call<"AuthenticateResponse">, isKnown: boolean): Effect.Effect<void, ReadError> =>
  Effect.suspend(() => {
    const ticket = new Ticket(call.ticket.account)
    const busy = ticket.take(isKnown ? "localCalls" : "otherCalls", 1)
    if (busy !== null) return busy
    call.ticket.give("localCalls")
    // Clients give up after a wrong password, so only the leader's tokens can show that it is wrong.
    return call.node.gate.catchUp(isKnown ? "status" : "leader", call.timeout).pipe(
      Effect.ensuring(Effect.sync(() => ticket.close())),
      Effect.uninterruptible,
      // The node ends the wait in the middle of its turn.
      Effect.andThen(Effect.yieldNow)
    )
  })

const authenticate = Effect.fnUntraced(function*(
  call: Call<"AuthenticateResponse">,
  { name, password }: Received<"AuthenticateRequest">
): Effect.fn.Return<Sent<"AuthenticateResponse">, Failure> {
  const { gate, header } = call.node
  let found = gate.identify(newConnection(), password)
  if (gate.isInDoubt(found)) {
    yield* catchUp(call, found instanceof Caller)
    found = gate.identify(newConnection(), password)
  }
  if (found instanceof Caller && found.via !== "loopback" && found.rights.name === name) {
    return { header: header(), token: password }
  }
  return yield* Effect.fail(gate.hasCredentials ? statuses.authFailed : statuses.authNotEnabled)
})

export const authMethods: ReadonlyArray<Method> = [
  unary({
    path: "/etcdserverpb.Auth/Authenticate",
    json: ["/auth/authenticate"],
    request: "AuthenticateRequest",
    response: "AuthenticateResponse",
    role: "public",
    pool: "localCalls",
    serve: (call, request) => call.fork(authenticate(call, request))
  }),
  unary({
    path: "/etcdserverpb.Auth/AuthStatus",
    json: ["/auth/status"],
    request: "Empty",
    response: "AuthStatusResponse",
    role: "read",
    pool: "localCalls",
    serve: (call) => call.reply({ header: call.node.header(), enabled: call.node.gate.hasCredentials, authRevision: 1 })
  })
]

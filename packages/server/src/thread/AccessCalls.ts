/** Lets a server in the service's thread check its callers with the node in the other thread. */
import { errorOf, problemOf } from "@distkv/client/internal"
import { type DistKv, OutcomeUnknown, type ServiceError, Shutdown } from "@distkv/core"
import { accessOf, findNodeCalls, type Need, type Owner } from "@distkv/core/internal"
import { Duration, Effect, Predicate, Record } from "effect"
import type { AccessCall, AskNode } from "../access/DistantAccess.ts"
import type { Requests } from "./Requests.ts"

/** An error travels as its JSON, since a structured clone would lose its class. */
type Answer = { readonly value: unknown } | { readonly problem: string }

/** The same goes for a `Duration` among the options. */
const withMillis = (argument: unknown): unknown =>
  Predicate.isObject(argument)
    ? Record.map(argument, (value) => Duration.isDuration(value) ? Duration.toMillis(value) : value)
    : argument

const writes: ReadonlyArray<AccessCall["method"]> = ["create", "revoke", "grant", "openSession"]

export const askOverThread = (requests: Requests): AskNode => (call) =>
  Effect.flatMap(
    Effect.orDie(requests.ask({ name: "access", call: { ...call, args: call.args.map(withMillis) } })),
    (result): Effect.Effect<unknown, ServiceError> => {
      const answer = result as Answer | undefined
      if (answer === undefined) {
        const message = "the node's thread has ended"
        return Effect.fail(writes.includes(call.method) ? new OutcomeUnknown({ message }) : new Shutdown())
      }
      if ("value" in answer) return Effect.succeed(answer.value)
      const error = errorOf(answer.problem)
      return error === undefined ? Effect.die(new Error(answer.problem)) : Effect.fail(error)
    }
  )

type Method = (...args: ReadonlyArray<never>) => Effect.Effect<unknown, ServiceError>

/** Answers those calls in the node's thread. */
export const serveAccess = (kv: DistKv["Service"]): (call: AccessCall) => Effect.Effect<Answer> => {
  const access = accessOf(kv)!
  const { known } = access
  const unchecked = { leases: kv.leases, keepAlive: findNodeCalls(kv)!.keepAlive }
  const onNode = {
    confirm: (need: Need, timeoutMs: number) => known.isCurrent ? Effect.void : known.confirm(need, timeoutMs),
    catchUpOnce: () => known.catchUpOnce,
    finishUpgrade: access.finishUpgrade
  }
  /** Each remembers its writes whose outcome is unknown. */
  const owners = new Map<string, Owner>()
  const findOwner = (id: string): Owner => owners.get(id) ?? owners.set(id, access.ownership(id)).get(id)!
  const findMethod = (call: AccessCall): Method => {
    if (call.on === "node") return onNode[call.method]
    if (call.on === "tokens") return access.tokens[call.method]
    const owner = findOwner(call.owner)
    if (call.on === "leases") {
      const { keepAllAlive, leases } = owner.leasesWithin(call.rights, unchecked)
      return { ...leases, keepAllAlive }[call.method]
    }
    if (call.method === "noteFailure") return (error) => Effect.sync(() => owner.noteFailure(error))
    return call.method === "openSession" ? owner.openSession : (options, leases) => owner.checkWrite(options, leases)
  }
  return (call) =>
    Effect.match(Effect.suspend(() => findMethod(call)(...call.args as ReadonlyArray<never>)), {
      onSuccess: (value) => ({ value }),
      onFailure: (error) => ({ problem: problemOf(error).body })
    })
}

/** Checks the credentials of Redis' clients at a gate, by the rules of HTTP. */
import { hasRole } from "@distkv/core/internal"
import { type LogIn, prefix, quorumTimeoutMs } from "@distkv/redis/internal"
import { Effect, Redacted } from "effect"
import { Caller } from "../access/Caller.ts"
import type { Gate } from "../access/Gate.ts"
import { isSameSecret } from "../access/Secrets.ts"

/** Like its calls of the store, the commands of the node's own service have no rate limit. */
const ownPermit = { isAnonymous: false, isValid: () => true, admit: () => true }

export const logInAt = (gate: Gate, connection: object, ownPassword: Redacted.Redacted | undefined): LogIn =>
  Effect.fnUntraced(function*(secret) {
    if (ownPassword !== undefined && isSameSecret(secret ?? "", Redacted.value(ownPassword))) return ownPermit
    if (gate.isInDoubt(gate.identify(connection, secret))) {
      yield* Effect.mapError(gate.catchUp("leader", quorumTimeoutMs), ({ message }) => message)
    }
    const caller = gate.identify(connection, secret)
    if (!(caller instanceof Caller)) return caller.message
    const { name, prefixes, role } = caller.rights
    if (!hasRole(role, "write") || (prefixes.length > 0 && !prefixes.some((own) => prefix.startsWith(own)))) {
      return `the token ${name} may not write the prefix ${prefix}, which Redis' protocol needs`
    }
    return {
      isAnonymous: caller.via === "loopback",
      isValid: () => caller.ended() === null,
      admit: () => caller.refusal("write") === null
    }
  })

/** Checks the credentials of Redis' clients: the two passwords, and all others at a gate, by the rules of HTTP. */
import { hasRole } from "@distkv/core/internal"
import { type LogIn, prefix, quorumTimeoutMs } from "@distkv/redis/internal"
import { Effect, Redacted, type Scope } from "effect"
import type { Socket } from "node:net"
import { Caller } from "../access/Caller.ts"
import type { Gate } from "../access/Gate.ts"
import { hashSecret, isSameSecret, tokenStart } from "../access/Secrets.ts"
import { Guesses, nameSource } from "./Guesses.ts"

type Verdict = ReturnType<LogIn>
type Connection = Pick<Socket, "remoteAddress">

/** A password has no rate limit, like the service's calls of its own store. */
const passwordPermit = { isAnonymous: false, isValid: () => true, admit: () => true }

/** Redis' own words, which some clients look for. */
const wrongPassword = "invalid username-password pair or user is disabled."
const warningMs = 60_000

const lockedOut = "the cluster now has a token, so Redis' clients that send no password are locked out. " +
  "Set redis.password (DISTKV_REDIS_PASSWORD) and give it to them, or set trustLoopback. " +
  "Clients that use redisUrl are not affected"

const askGate = Effect.fnUntraced(function*(gate: Gate, connection: Connection, secret: string | undefined) {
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

/** The logins of a port with `redis.password`, whose gate admits no loopback. Only the gate can need a quorum. */
class PasswordLogins {
  readonly #gate: Gate
  readonly #hash: string
  readonly #guesses = new Guesses()
  #warnedAt = -Infinity

  constructor(gate: Gate, password: Redacted.Redacted) {
    this.#gate = gate
    // A client's secret arrives with one character for each byte.
    this.#hash = hashSecret(Buffer.from(Redacted.value(password)).toString("latin1"))
  }

  check(connection: Connection, secret: string | undefined): Verdict {
    const isRight = secret !== undefined && isSameSecret(hashSecret(secret), this.#hash)
    const isToken = this.#gate.identify(connection, secret) instanceof Caller
    if (secret === undefined || (isToken && !isRight)) return askGate(this.#gate, connection, secret)
    const [source, now] = [nameSource(connection.remoteAddress ?? ""), performance.now()]
    const waitMs = this.#guesses.count(source, !isRight, now)
    const verdict: Verdict = isRight
      ? Effect.succeed(passwordPermit)
      : secret.startsWith(tokenStart)
      ? askGate(this.#gate, connection, secret)
      : Effect.succeed(wrongPassword)
    return waitMs === 0 ? verdict : Effect.andThen(this.#warn(source, now), Effect.delay(verdict, waitMs))
  }

  #warn(source: string, now: number): Effect.Effect<void> {
    if (now - this.#warnedAt < warningMs) return Effect.void
    this.#warnedAt = now
    return Effect.logWarning(`${source} sends Redis many wrong passwords, so its logins are slowed down`)
  }
}

/** `ownPassword` is that of `redisUrl`, and `userPassword` the option. The result checks one connection's logins. */
export const openLogins = Effect.fnUntraced(function*(
  gate: Gate,
  ownPassword: Redacted.Redacted | undefined,
  userPassword: Redacted.Redacted | undefined
): Effect.fn.Return<(connection: Connection) => LogIn, never, Scope.Scope> {
  const logins = userPassword === undefined ? null : new PasswordLogins(gate, userPassword)
  if (logins === null) {
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(gate.awaitLockOut, Effect.logWarning(lockedOut))))
  }
  return (connection) => (secret) =>
    Effect.suspend(() => {
      const isOwn = ownPassword !== undefined && isSameSecret(secret ?? "", Redacted.value(ownPassword))
      return isOwn
        ? Effect.succeed(passwordPermit)
        : logins?.check(connection, secret) ?? askGate(gate, connection, secret)
    })
})

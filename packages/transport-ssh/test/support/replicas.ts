/** Transports with secrets, and peers of a test that know a secret or pretend to. */
import type { Address } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { Effect, Redacted } from "effect"
import type { AnyAuthMethod } from "ssh2"
import { Introduction } from "../../src/secrets/Introduction.ts"
import { deriveMac } from "../../src/secrets/Secrets.ts"
import { sshUser } from "../../src/wire/SshWire.ts"
import { makeAlone } from "./nodes.ts"
import { dialSsh, portOf, settled, type TestKey } from "./raw.ts"

const { clusterA, identityOf, start } = TransportStation

export const secret = `dkv_${"0123456789abcdef".repeat(4)}`
export const otherSecret = `dkv_${"fedcba9876543210".repeat(4)}`

/** A listening node. If it has a secret, it answers each meeting with the asker's key and the request. */
export const makeReplica = Effect.fnUntraced(function*(name: string, options: Parameters<typeof makeAlone>[0]) {
  const node = yield* makeAlone({ handshakesPerSecond: 10_000, electionTimeout: 5000, ...options })
  const station = yield* start(node.transport, identityOf(name, clusterA))
  const { meetings } = station.open
  meetings?.answer((key, request, reply) => reply(`${key}: ${request}`))
  const port = portOf(station.open.address)
  const meet = (address: string, timeoutMs = 20_000, request = "hello") =>
    meetings?.meet(address as Address, request, timeoutMs) ?? Effect.die(`${name} has no secret`)
  return { ...node, station, port, address: `127.0.0.1:${port}`, publicKey: node.transport.publicKey, meet }
})

/** The proofs of a peer that has this secret and claims this key. */
export const introductionWith = (
  text: string,
  { publicKey }: Pick<TestKey, "publicKey">
): Effect.Effect<Introduction> =>
  Effect.map(deriveMac(Redacted.make(text)), (mac) => new Introduction([mac], publicKey))

/** Sends the passwords and then proves the key. `answers` has the methods that the host lists after each password. */
export const logInWith = Effect.fnUntraced(function*(port: number, key: TestKey, ...passwords: ReadonlyArray<string>) {
  const attempts: Array<AnyAuthMethod> = [
    ...passwords.map((password) => ({ type: "password", username: sshUser, password }) as const),
    { type: "publickey", username: sshUser, key: key.pem }
  ]
  const lists: Array<string> = []
  const peer = yield* dialSsh(port, {
    authHandler: (methods, _isPartial, next) => {
      lists.push(String(methods))
      next(attempts.shift() ?? false as never)
    }
  })
  yield* settled(() => peer.ready() || peer.closed())
  return { isAccepted: peer.ready(), answers: lists.slice(1, 1 + passwords.length) }
})

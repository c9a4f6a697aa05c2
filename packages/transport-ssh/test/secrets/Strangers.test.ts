/** Clients and hosts without the secret, which have recorded the proofs of others or send them back. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { AuthContext, AuthenticationType } from "ssh2"
import { makeHost, makeKey, type TestKey } from "../support/raw.ts"
import { introductionWith, logInWith, makeReplica, otherSecret, secret } from "../support/replicas.ts"

const wrongSecret = ["publickey,wrong-secret@distkv"]

/** A host that answers each password with `answer`, and accepts every key. It records what the dialer does. */
const makeStranger = Effect.fnUntraced(function*(key: TestKey, answer: (context: AuthContext, sent: string) => void) {
  const seen = { passwords: [] as Array<string>, keys: 0, channels: 0 }
  const port = yield* makeHost(key, (connection) => {
    connection.on("authentication", (context) => {
      if (context.method === "password") {
        seen.passwords.push(context.password)
        return answer(context, context.password)
      }
      seen.keys++
      context.accept()
    })
    connection.on("session", (_accept, reject) => {
      seen.channels++
      reject()
    })
  })
  return { address: `127.0.0.1:${port}`, seen }
})

const listing = (context: AuthContext, method: string | undefined): void =>
  context.reject(["publickey", method as AuthenticationType])

describe("a client", () => {
  // fails-with: any-proof-will-do
  it.live("without the secret is not let in, and is sent no proof", () =>
    Effect.gen(function*() {
      const { port, publicKey } = yield* makeReplica("n1", { secret })
      const key = makeKey()
      const offer = (yield* introductionWith(otherSecret, key)).offer(publicKey)
      assert.deepStrictEqual(yield* logInWith(port, key), { isAccepted: false, answers: [] })
      for (const password of [offer, `${key.publicKey},`, ",,,"]) {
        assert.deepStrictEqual(yield* logInWith(port, key, password), { isAccepted: false, answers: wrongSecret })
      }
      for (const password of ["", key.publicKey, `${"A".repeat(20_000)},0`]) {
        assert.deepStrictEqual(yield* logInWith(port, key, password), { isAccepted: false, answers: ["publickey"] })
      }
    }))

  // fails-with: proof-for-any-dialer, proof-for-any-acceptor, introduces-any-key
  it.live("gains nothing from the proof of another key, or from one for another node", () =>
    Effect.gen(function*() {
      const { port, publicKey } = yield* makeReplica("n1", { secret })
      const [owner, key] = [makeKey(), makeKey()]
      const introduction = yield* introductionWith(secret, owner)
      const recorded = introduction.offer(publicKey)
      assert.isTrue((yield* logInWith(port, owner, recorded)).isAccepted)
      assert.isFalse((yield* logInWith(port, owner)).isAccepted, "a key is introduced for one connection only")
      assert.isFalse((yield* logInWith(port, key, recorded)).isAccepted)
      const refused = { isAccepted: false, answers: wrongSecret }
      assert.deepStrictEqual(yield* logInWith(port, key, recorded.replace(owner.publicKey, key.publicKey)), refused)
      assert.deepStrictEqual(yield* logInWith(port, owner, introduction.offer(key.publicKey)), refused)
    }))

  // fails-with: guesses-secrets-freely
  it.live("has as few tries for a secret as for a key", () =>
    Effect.gen(function*() {
      const { port, publicKey } = yield* makeReplica("n1", { secret, maxAuthTries: 2 })
      const key = makeKey()
      const right = (yield* introductionWith(secret, key)).offer(publicKey)
      const wrong = `${key.publicKey},0`
      assert.isTrue((yield* logInWith(port, key, wrong, right)).isAccepted)
      assert.isFalse((yield* logInWith(port, key, wrong, wrong, right)).isAccepted)
    }))
})

describe("a host without the secret", () => {
  // fails-with: trusts-a-host-that-accepts
  it.live("is not trusted for accepting any password", () =>
    Effect.gen(function*() {
      const replica = yield* makeReplica("n1", { secret })
      const { address, seen } = yield* makeStranger(makeKey(), (context) => context.accept())
      assert.include(yield* Effect.flip(replica.meet(address)), "proved neither a trusted key nor a secret")
      assert.deepStrictEqual([seen.passwords.length, seen.keys, seen.channels], [1, 0, 0])
    }))

  // fails-with: any-answer-will-do, proof-for-any-side, proof-for-any-acceptor
  it.live("is not trusted for the dialer's own proof, or for the proof of another host", () =>
    Effect.gen(function*() {
      const replica = yield* makeReplica("n1", { secret })
      const honest = makeKey()
      const introduction = yield* introductionWith(secret, honest)
      const recorded = introduction.answer((yield* introductionWith(secret, replica)).offer(honest.publicKey))?.method
      const reflect = (context: AuthContext, sent: string) => listing(context, `${sent.split(",")[1]}@distkv`)
      const replay = (context: AuthContext) => listing(context, recorded)
      for (const answer of [reflect, replay]) {
        const { address, seen } = yield* makeStranger(makeKey(), answer)
        assert.include(yield* Effect.flip(replica.meet(address)), "wrong secret")
        assert.deepStrictEqual([seen.passwords.length, seen.keys, seen.channels], [1, 0, 0])
      }
      const { address, seen } = yield* makeStranger(honest, replay)
      yield* Effect.flip(replica.meet(address))
      assert.strictEqual(seen.channels, 1, "the same proof is right for the host that has made it")
    }))

  it.live("is not sent the secret, and cannot log in with what it is sent", () =>
    Effect.gen(function*() {
      const replica = yield* makeReplica("n1", { secret })
      const key = makeKey()
      const { address, seen } = yield* makeStranger(key, (context) => context.reject(["publickey"]))
      yield* Effect.flip(replica.meet(address))
      const [sent = ""] = seen.passwords
      assert.match(sent, /^ssh-ed25519 \S+,[0-9a-f]{64}$/)
      assert.notInclude(sent, secret.slice(4))
      for (const password of [sent, sent.replace(replica.publicKey, key.publicKey)]) {
        assert.deepStrictEqual(yield* logInWith(replica.port, key, password), {
          isAccepted: false,
          answers: wrongSecret
        })
      }
    }))
})

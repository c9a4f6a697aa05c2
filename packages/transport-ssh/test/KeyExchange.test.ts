import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as crypto from "node:crypto"
import type { Algorithms } from "ssh2"
import { algorithms } from "../src/wire/SshWire.ts"
import { dialSsh, settled } from "./support/raw.ts"
import { makeTarget } from "./support/target.ts"

/** Logs in at a node, and returns the key exchange that both agreed on. */
const negotiate = Effect.fnUntraced(function*(offered: Algorithms) {
  const { port, trusted } = yield* makeTarget()
  const peer = yield* dialSsh(port, { privateKey: trusted.pem, algorithms: offered })
  let agreed = ""
  peer.client.on("handshake", ({ kex }) => (agreed = kex))
  yield* settled(() => peer.ready() || peer.closed())
  assert.isTrue(peer.ready(), peer.errors.join())
  return agreed
})

describe("the key exchange", () => {
  it.live("is post-quantum if Node has ML-KEM", () =>
    Effect.gen(function*() {
      const expected = "encapsulate" in crypto ? "mlkem768x25519-sha256" : "curve25519-sha256"
      assert.strictEqual(yield* negotiate(algorithms), expected)
    }))

  it.live("is X25519 with a peer that offers nothing else", () =>
    Effect.gen(function*() {
      const released: Algorithms = { ...algorithms, kex: ["curve25519-sha256", "curve25519-sha256@libssh.org"] }
      assert.strictEqual(yield* negotiate(released), "curve25519-sha256")
    }))
})

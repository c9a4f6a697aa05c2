/** The addresses by which members are recognised before authentication. */
import { emptyMembership } from "@distkv/core"
import { TransportStation } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Socket } from "node:net"
import { connectionOf, makeLinks, memberAt } from "./support/links.ts"

const { membershipOf } = TransportStation

describe("a member's address", () => {
  it.live("is the one in the membership or, for a host name, any observed one", () =>
    Effect.gen(function*() {
      const { links } = yield* makeLinks()
      const [other, third] = [memberAt("n2", "n2.example:7000"), memberAt("n3", "10.0.0.3:7000")]
      links.setMembership(membershipOf(other, third))
      assert.deepStrictEqual(["10.0.0.2", "10.0.0.3"].map((source) => links.addresses.has(source)), [false, true])

      const socket = Object.defineProperty(new Socket(), "remoteAddress", { value: "::ffff:10.0.0.2" })
      const connection = connectionOf(other, links, socket)
      assert.isTrue(connection.established)
      connection.destroy("the connection was lost")
      links.addresses.foundAt(other.id, "10.0.0.22")
      assert.isTrue(links.addresses.has("10.0.0.2"), "the member must be able to reconnect")
      assert.isTrue(links.addresses.has("10.0.0.22"))

      links.setMembership(membershipOf(third))
      assert.isFalse(links.addresses.has("10.0.0.2") || links.addresses.has("10.0.0.22"))
      links.setMembership(emptyMembership)
      links.close()
    }))
})

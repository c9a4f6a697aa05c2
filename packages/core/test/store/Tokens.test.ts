/** The tables of tokens and of the owners of sessions. */
import { sampleToken } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { emptyMembership } from "../../src/domain/Membership.ts"
import type { SessionId } from "../../src/domain/Position.ts"
import { maxTokens } from "../../src/domain/Token.ts"
import { clientSessions } from "../../src/store/tables/WriteSessions.ts"
import { Machine } from "./Machine.ts"

const create = (machine: Machine, serial: number) =>
  machine.apply({ _tag: "CreateToken", token: sampleToken(serial) })._tag

describe("tokens", () => {
  it("are limited in number, and come back from a snapshot without the revoked ones", () => {
    const machine = new Machine()
    for (let i = 1; i <= maxTokens; i++) assert.strictEqual(create(machine, i), "Done")
    assert.strictEqual(create(machine, 0), "TooManyEntries")
    machine.checkpoint()
    machine.apply({ _tag: "RevokeToken", name: "t7" })
    assert.strictEqual(create(machine, 8), "CompareFailed")
    assert.strictEqual(create(machine, 0), "Done")
    const { tokens } = Machine.of(machine).inner.tables
    assert.deepStrictEqual(tokens.all(), machine.inner.tables.tokens.all())
    assert.isUndefined(tokens.find(sampleToken(7).hash))
    assert.strictEqual<number>(machine.inner.revision, 0)
  })

  it("change the digest of a replica on which a command has another effect", () => {
    const [sound, damaged] = [false, true].map((loses) => {
      const machine = new Machine()
      machine.apply({ _tag: "Configure", membership: emptyMembership })
      create(machine, 1)
      if (loses) machine.inner.tables.tokens.revoke("t1")
      machine.inner.tables.fingerprint.take()
      machine.apply({ _tag: "RevokeToken", name: "t1" })
      return machine.inner.digest.current
    })
    assert.notStrictEqual(sound, damaged)
  })
})

describe("the owners of sessions", () => {
  it("are in snapshots, and are dropped some time after their sessions", () => {
    const machine = new Machine()
    const sessions = Array.from({ length: clientSessions + 600 }, (_, i): SessionId => {
      if (i === 10) machine.checkpoint()
      const outcome = machine.apply({ _tag: "OpenOwnedSession", owner: "a" })
      assert(outcome._tag === "SessionOpened")
      return outcome.session
    })
    const { sessionOwners } = Machine.of(machine).inner.tables
    assert.isUndefined(sessionOwners.find(sessions[0]!))
    assert.isTrue(sessions.slice(-clientSessions).every((session) => sessionOwners.find(session) === "a"))
  })
})

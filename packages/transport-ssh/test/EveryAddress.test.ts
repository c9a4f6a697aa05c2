/** A request to join at a name with several addresses. */
import { type Address, type AdminResult, MembershipRejected, NoLeader } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { EveryAddress } from "../src/links/EveryAddress.ts"

const refusal: AdminResult = { _tag: "Failed", error: new MembershipRejected({ reason: "no", final: true }) }

/** Each address is named after its behaviour. */
const makeName = (...addresses: ReadonlyArray<string>) => {
  const asked: Array<string> = []
  const every = new EveryAddress(() => Effect.succeed(addresses as ReadonlyArray<Address>))
  const call = every.call("nodes.test:1" as Address, 9000, (address, ms): Effect.Effect<AdminResult, NoLeader> => {
    asked.push(address)
    if (address === "member") return Effect.succeed(refusal)
    if (address === "stranger") return Effect.succeed({ _tag: "NotLeader" })
    return Effect.andThen(
      TestClock.adjust(address === "self" ? 0 : ms),
      Effect.fail(new NoLeader({ message: address }))
    )
  })
  return { asked, call }
}

// fails-with: joins-at-one-address
it.effect("goes on until a member has decided", () =>
  Effect.gen(function*() {
    const { asked, call } = makeName("self", "silent", "stranger", "member", "other")
    assert.strictEqual(yield* call, refusal)
    assert.deepStrictEqual(asked, ["self", "silent", "stranger", "member"])
  }))

it.effect("begins the next time with the addresses for which no time was left", () =>
  Effect.gen(function*() {
    const { asked, call } = makeName("silent 1", "silent 2", "silent 3", "member")
    assert.include((yield* Effect.flip(call)).message, "silent 1; silent 2; silent 3")
    assert.strictEqual(yield* call, refusal)
    assert.lengthOf(asked, 4)
  }))

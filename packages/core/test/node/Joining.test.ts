import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Exit, Layer } from "effect"
import {
  DistKv,
  type DistKvError,
  DistKvLayer,
  MembershipRejected,
  NoLeader,
  OutcomeUnknown,
  Shutdown,
  StorageFailed
} from "../../src/index.ts"
import * as MemoryLogStore from "../../src/ports/MemoryLogStore.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import * as MemoryTransport from "../../src/ports/MemoryTransport.ts"
import { Transport } from "../../src/ports/Transport.ts"
import { joinOneOf } from "../../src/recipes/Joining.ts"

/** A node whose calls to join end like this, one after the other; `admits` says after which it is a member. */
const joining = (answers: ReadonlyArray<MembershipRejected | NoLeader | OutcomeUnknown>, admits: number) => {
  const asked: Array<string> = []
  const kv = {
    status: Effect.sync(() => ({
      clusterId: "c",
      members: [],
      ready: { member: asked.length >= admits },
      refused: null
    })),
    join: (address: string) =>
      Effect.suspend(() => {
        const answer = answers[asked.push(address) - 1]
        return answer === undefined ? Effect.succeed({ id: "n2", standing: "joining" }) : Effect.fail(answer)
      })
  } as unknown as DistKv["Service"]
  return { asked, exit: Effect.exit(joinOneOf(kv, ["a", "b"], Duration.millis(1))) }
}

/** A transport by which every member that is asked for something fails with this error of its own. */
const failing = (error: DistKvError) =>
  Layer.effect(
    Transport,
    Effect.map(Transport, (inner) =>
      Transport.of({
        ...inner,
        open: (identity, receive) =>
          Effect.map(
            inner.open(identity, receive),
            (open) => ({ ...open, call: () => Effect.succeed({ _tag: "Failed", error }) })
          )
      }))
  ).pipe(Layer.provide(MemoryTransport.layerAlone))

const waits = new NoLeader({ message: "there is none" })

describe("a node that asks to be admitted", () => {
  it.live("asks one member after the other until one says yes", () =>
    Effect.gen(function*() {
      const { asked, exit } = joining([waits, waits], 3)
      assert.isTrue(Exit.isSuccess(yield* exit))
      assert.deepStrictEqual(asked, ["a", "b", "a"])
    }))

  it.live("asks nobody once it is a member, though the answer that said so was lost", () =>
    Effect.gen(function*() {
      const { asked, exit } = joining([new OutcomeUnknown({ message: "the connection was cut" })], 1)
      assert.isTrue(Exit.isSuccess(yield* exit))
      assert.deepStrictEqual(asked, ["a"])
    }))

  it.live("stops at a refusal that is for good", () =>
    Effect.gen(function*() {
      const refusal = new MembershipRejected({ reason: "it was removed", final: true })
      const { asked, exit } = joining([waits, refusal], 9)
      assert.deepStrictEqual(yield* exit, Exit.fail(refusal))
      assert.deepStrictEqual(asked, ["a", "b"])
    }))

  it.live("does not take the end of the member that it asked for its own", () =>
    Effect.gen(function*() {
      for (const error of [new Shutdown({}), new StorageFailed({ message: "the disk is gone" })]) {
        const node = DistKvLayer({ start: "await" }).pipe(
          Layer.provide([failing(error), MemoryLogStore.layer, MemoryStateStore.layer])
        )
        const failure = yield* Effect.flip(DistKv.use((kv) => kv.join("other:1")).pipe(Effect.provide(node)))
        assert.strictEqual(failure._tag, "NoLeader")
        assert.include(failure.message, error.message)
      }
    }))
})

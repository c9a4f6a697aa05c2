import { Collection, DistKv } from "@distkv/core"
import { Deferred, Effect, Schema } from "effect"
import { expect, it } from "vitest"
import { type Checks, explore, type ExploreOptions } from "../src/index.ts"

const oneCall: ExploreOptions = { steps: [{ at: 1000, node: "n1", call: "act" }], reportDir: false, settleMs: 0 }

it.each([1, 2, 5])(
  "passes a service on %i nodes that reads at its start, dies of outages and awaits Promises",
  async (nodes) => {
    const { actions, faults } = await explore(() => ({
      service: (kv) => Effect.as(Effect.orDie(kv.list()), kv),
      actions: { act: (kv, n) => Effect.andThen(Effect.promise(async () => n), Effect.orDie(kv.set("a", String(n)))) }
    }), { runs: 12, seed: nodes, nodes })
    expect(actions.act.succeeded).toBeGreaterThan(12)
    expect(Object.keys(faults).length).toBeGreaterThan(1)
  }
)

it("shows a lookup and its records in the trace", async () => {
  const explored = explore(({ always }) => ({
    service: Collection.make("seats/", Schema.Struct({ row: Schema.Int }), { indexes: { byRow: { on: ["row"] } } }),
    actions: {
      act: (seats) =>
        Effect.map(Effect.andThen(seats.set("a", { row: 1 }), seats.index.byRow.list()), () => always(false, "the end"))
    }
  }), { ...oneCall, settleMs: 3000 })
  await expect(explored).rejects.toThrow(/look up seats\/ in an index.*'seats\/a'.*getMany seats\/a/s)
})

it("fails for a defect in a forked fiber, but not for its typed error", async () => {
  const play = (effect: Effect.Effect<void, string>): Promise<unknown> =>
    explore(
      () => ({ service: Effect.forkScoped(Effect.delay(effect, 500)), actions: { act: () => Effect.void } }),
      oneCall
    )
  await play(Effect.fail("expected"))
  await expect(play(Effect.die("broken"))).rejects.toMatchObject({ reason: "defect", cause: "broken" })
})

it.each([["crash", []], ["restart", ["n2 closed"]]] as const)(
  "runs no fiber after a %s, even if a fake wakes it",
  async (fault, expected) => {
    const seen: Array<string> = []
    await explore(() => {
      const gate = Deferred.makeUnsafe<void>()
      return {
        service: (_, node) => Effect.addFinalizer(() => Effect.sync(() => seen.push(`${node} closed`))),
        actions: {
          wait: () => Effect.map(Deferred.await(gate), () => seen.push("woken")),
          open: () => Deferred.succeed(gate, undefined)
        }
      }
    }, {
      steps: [{ at: 100, node: "n2", call: "wait" }, { at: 200, node: "n2", fault, ms: 100 }, {
        at: 5000,
        node: "n1",
        call: "open"
      }]
    })
    expect(seen).toEqual(expected)
  }
)

it("lets a failed call happen once or never, but not twice", async () => {
  const play = (times: number): Promise<unknown> =>
    explore(() => ({
      service: Effect.void,
      actions: { add: () => Effect.fail("unknown"), read: () => Effect.succeed({ b: new Set([2, 1]), times }) },
      model: { initial: 0, add: (sum) => [sum + 1], read: (sum) => [sum, { times: sum, b: new Set([1, 2]) }] }
    }), {
      ...oneCall,
      steps: [{ at: 100, node: "n1", call: "add" }, { at: 200, node: "n2", call: "read" }, {
        at: 0,
        node: "n3",
        fault: "skew",
        ms: 1
      }]
    })
  await play(0)
  await play(1)
  await expect(play(2)).rejects.toMatchObject({ reason: "model" })
})

it("refuses a model that changes its state", async () => {
  const exploration = explore(() => ({
    service: Effect.void,
    actions: { act: () => Effect.void },
    model: { initial: new Set<number>(), act: (seen, n) => [seen.add(n)] }
  }), oneCall)
  await expect(exploration).rejects.toThrow(/model.act has changed its state/)
})

it("infers the service, and refuses a model of an unknown action", async () => {
  // @ts-expect-error There is no action "akt".
  const exploration = explore((_: Checks) => ({
    service: DistKv.use(Effect.succeed),
    // @ts-expect-error A key is a string.
    actions: { act: (kv, n) => kv.get(n) },
    model: { initial: 0, akt: (sum: number) => [sum] },
    // @ts-expect-error A key is a string.
    verify: (kv) => kv.get(1)
  }))
  await expect(exploration).rejects.toThrow(/'akt' is unknown/)
})

/** Declarations in a simulated cluster before and after the upgrade to level 6, and across restarts. */
import { SimCluster } from "@distkv/simulator"
import { finishUpgrade, sampleToken } from "@distkv/simulator/internal"
import { followersOf, leaderOf } from "@distkv/simulator/internal/calls"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect } from "effect"
import { findIndexStatuses } from "../../src/domain/indexes/IndexRequest.ts"
import { DistKv, ownFeatures, type Txn } from "../../src/index.ts"
import { accessOf } from "../../src/service/access/Access.ts"
import { restrict } from "../../src/service/access/Restricted.ts"
import { findNodeCalls } from "../../src/service/backend/NodeCalls.ts"
import type { StateMachine } from "../../src/store/StateMachine.ts"
import { nest } from "./Commands.ts"

const rights = { ...sampleToken(1), role: "write", prefixes: [] } as const

/** Declares an index with a token. */
const declare = (spec: object) =>
  DistKv.use((kv) => {
    const restricted = restrict(kv, rights, accessOf(kv)!.ownership(rights.hash), 1024)
    const index = { action: "declare", prefix: "u/", on: ["plan", "at"], unique: false, ...spec }
    return Effect.map(restricted.txn({ index } as Txn), (result) => findIndexStatuses(result)!)
  })

const explain = (call: Effect.Effect<unknown, { readonly _tag: string; readonly message: string }, DistKv>) =>
  Effect.map(Effect.flip(call), ({ _tag, message }) => `${_tag}: ${message}`)

const listOwners = (cluster: SimCluster): ReadonlyArray<string | undefined> =>
  cluster.view.applied.commands.flatMap(({ command }) => command._tag === "DeclareIndex" ? [command.owner] : [])

const startAtLevel5 = () => {
  const cluster = SimCluster.make({ stored: { features: ownFeatures, level: 5 } })
  return { cluster, leader: leaderOf(cluster), follower: followersOf(cluster)[0] }
}

describe("before the upgrade is finished", () => {
  // fails-with: extended-index-enters-an-old-log
  it.each([{ defaults: ["free", null] }, { nulls: "first" }])("an index with %j stays out of the log", (spec) => {
    const { cluster, follower, leader } = startAtLevel5()
    for (const id of [leader, follower]) {
      const message = cluster.call(id, explain(declare(spec)))
      assert.match(message, /^InvalidRequest: .* cannot be declared yet\. .*`distkv upgrade --finish`$/)
    }
    assert.isEmpty(listOwners(cluster))
    cluster.call(leader, finishUpgrade)
    assert.deepInclude(cluster.call(follower, declare(spec))[0], { ...spec, state: "ready" } as object)
  })

  // fails-with: owner-enters-an-old-log, declaration-drops-its-owner
  it("a token's index has no owner", () => {
    const { cluster, follower } = startAtLevel5()
    cluster.call(follower, declare({ on: ["before"] }))
    cluster.call(follower, finishUpgrade)
    cluster.call(follower, declare({ on: ["after"] }))
    assert.deepStrictEqual(listOwners(cluster), [undefined, rights.hash])
  })

  it("the refusal for a limit says that the finish raises it", () => {
    const { cluster, leader } = startAtLevel5()
    const fill = Effect.forEach(Array.from({ length: 17 }, (_, n) => ({ on: [`field${n}`] })), declare)
    assert.match(
      cluster.call(leader, explain(fill)),
      /at most 4 indexes cover .* For higher limits, finish the upgrade/
    )
    cluster.call(leader, finishUpgrade)
    assert.match(cluster.call(leader, explain(fill)), /at most 16 indexes cover .* no longer used$/)
  })

  it("a unique index lets a deep record pass, and afterwards says why it does not", () => {
    const { cluster, follower } = startAtLevel5()
    const write = DistKv.use((kv) => kv.set("u/a", JSON.stringify({ mail: "a", rest: nest(100) })))
    cluster.call(follower, Effect.andThen(declare({ on: ["mail"], unique: true }), write))
    cluster.call(follower, finishUpgrade)
    assert.match(cluster.call(follower, explain(write)), /^InvalidRequest: .* \["mail"\] .* nests more than 100 deep/)
  })
})

it("a cluster of 0.9.0 can be rolled back for 24 hours, and then takes an index with nulls", () => {
  const { cluster, follower } = startAtLevel5()
  const restartAfter = (hours: number): void => {
    cluster.run(3000)
    for (const id of cluster.ids) cluster.crash(id)
    cluster.run(hours * 3_600_000)
    for (const id of cluster.ids) cluster.restart(id)
    cluster.run(4000)
  }
  restartAfter(23.9)
  assert.strictEqual(cluster.call(follower, DistKv.use((kv) => kv.status)).upgrade?.rollbackTo, "0.9.0")
  assert.include(cluster.call(follower, explain(declare({ nulls: "first" }))), "cannot be declared yet")
  restartAfter(0.2)
  assert.include(cluster.call(follower, declare({ nulls: "first" }))[0], { nulls: "first" })
})

// fails-with: declaration-trusts-a-stale-level
it("a follower that has not heard of the finish yet declares an index with nulls", () => {
  const { cluster, follower, leader } = startAtLevel5()
  cluster.run(1000)
  cluster.node(follower).pause()
  cluster.call(leader, finishUpgrade)
  cluster.crash(follower)
  cluster.isolate(follower)
  cluster.restart(follower)
  cluster.run(100)
  cluster.heal()
  assert.isBelow(findNodeCalls(Context.get(cluster.node(follower).services!, DistKv))!.readLevel(), 6)
  assert.include(cluster.call(follower, declare({ nulls: "first" }))[0], { nulls: "first" })
})

it.each([["the log", 100], ["a checkpoint", 20_000]])("a restart takes all of a definition from %s", (source, ms) => {
  const cluster = SimCluster.make({ nodes: 1, settings: { checkpointInterval: 10_000 } })
  let machine: StateMachine | undefined
  cluster.view.add({ id: "I300", title: "shows the machine", stepped: (_, view) => void (machine = view.machine) })
  const id = leaderOf(cluster)
  const readIndexes = () => machine!.tables.indexes.all
  cluster.call(id, declare({ defaults: ["free", null], nulls: "first" }))
  const before = readIndexes()
  cluster.run(ms)
  assert.strictEqual(machine!.isDirty, source === "the log")
  cluster.crash(id)
  cluster.restart(id)
  cluster.converge()
  cluster.call(id, DistKv.use((kv) => kv.set("u/a", "{}")))
  assert.deepStrictEqual([readIndexes(), before[0]!.owner], [before, rights.hash])
  const { entries } = cluster.call(id, DistKv.use((kv) => kv.list({ prefix: before[0]!.base })))
  assert.deepStrictEqual(entries.map(({ key }): string => key), [`${before[0]!.base}sfree\0a\0a`])
})

/** Two of three voters go back to older copies of their disks, and only the third has the newer writes (I260). */
import { ReplicaWorld, type SimNode, T } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect } from "effect"
import { remains } from "../../src/node/Offline.ts"
import { LogStore } from "../../src/ports/LogStore.ts"
import { StateStore } from "../../src/ports/StateStore.ts"
import { followerOf } from "./worlds.ts"

interface Fork {
  /** The writes that only the intact node has. More than 20 are dropped from its log. */
  readonly lost: number
  /** The writes that the others take afterwards. */
  readonly later: number
}

const write = (replicas: ReplicaWorld, key: string, count: number): void => {
  for (let i = 0; i < count; i++) replicas.call(replicas.leader!.id, (kv) => kv.set(`${key}/${i}`, ""))
  replicas.run(3 * T)
}

/** The intact node is down, and the others serve without the lost writes. */
const fork = ({ later, lost }: Fork) => {
  const replicas = new ReplicaWorld({
    checksRaft: false,
    settings: { limits: { logEntries: 20 }, checkpointInterval: T }
  })
  replicas.add(3)
  replicas.awaitWhole()
  const intact = replicas.node(followerOf(replicas))
  const others = replicas.all.filter((node) => node !== intact)
  for (const node of replicas.all) node.onEnd = () => {}
  write(replicas, "shared", 1)
  const copies = others.map(({ disk }) => disk.copy())
  write(replicas, "lost", lost)
  for (const node of replicas.all) node.crash()
  for (const [i, node] of others.entries()) {
    node.disk.restore(copies[i]!)
    node.start()
  }
  replicas.until("a leader", () => others.every(({ id }) => replicas.isReady(id)), 15 * T)
  write(replicas, "later", later)
  return { intact, replicas }
}

/** The number of keys that `recover` would find on its disk. */
const countKeys = (replicas: ReplicaWorld, { disk }: SimNode): number | undefined => {
  const { log, state } = disk.attach(replicas.world.root)
  const found = remains.pipe(Effect.provideService(LogStore, log), Effect.provideService(StateStore, state))
  const exit = replicas.world.runEffect(found, T)
  return exit?._tag === "Success" ? exit.value.keys : undefined
}

const expectStop = (options: Fork): void => {
  const { intact, replicas } = fork(options)
  for (let starts = 0; starts < 2; starts++) {
    intact.start()
    replicas.run(8 * T)
    assert.isFalse(intact.isRunning, "I260")
    assert.match(Cause.pretty(intact.failure!), /lacks the committed entry.*recover --force-new-cluster/)
  }
  assert.strictEqual(countKeys(replicas, intact), 1 + options.lost)
}

describe("the intact node stops, and keeps its data,", () => {
  it("for other entries in its log", () => expectStop({ lost: 5, later: 1 }))

  // fails-with: trusts-entries-below-its-base
  it("for other entries below its log", () => expectStop({ lost: 100, later: 1 }))

  it("for a snapshot that ends before its log", () => {
    expectStop({ lost: 200, later: 100 })
  })

  // fails-with: snapshot-names-no-terms, ignores-the-terms-of-a-snapshot
  it.each([5, 100])("for a snapshot that ends after its %i newer writes", (lost) => expectStop({ lost, later: 200 }))
})

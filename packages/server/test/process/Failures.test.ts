/** Tests that acknowledged writes survive the crash of a leader, with three real nodes, SSH and LMDB. */
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { startLoad } from "./Load.ts"
import { allVote, startCluster } from "./TestCluster.ts"
import { temporaryDirectory, within } from "./TestNode.ts"

const ids = ["n1", "n2", "n3"]

/** The number of acknowledged writes between two faults, so that each fault hits a working cluster. */
const between = 40

describe("a cluster whose processes are killed", () => {
  // scenario: K01
  // fails-with: writes-no-entries
  it.live("loses no acknowledged write while leaders are killed under load", () =>
    Effect.gen(function*() {
      const cluster = yield* startCluster(yield* temporaryDirectory, ids)
      const load = yield* startLoad("load", () => cluster.nodes.values(), 4)
      for (let round = 0; round < 4; round++) {
        yield* within("the cluster takes writes", Duration.seconds(30), load.more(between), cluster.logs)
        const leader = yield* cluster.leader
        const victim = cluster.nodes.get(leader)!
        yield* victim.signal("SIGKILL")
        yield* victim.ended
        yield* within("the rest takes writes", Duration.seconds(30), load.more(between), cluster.logs)
        yield* cluster.restart(leader)
      }
      yield* allVote(cluster, ids.length)
      const writes = yield* load.audit(cluster.nodes.values())
      assert.isAtLeast(writes, 8 * between)
    }), 120_000)
})

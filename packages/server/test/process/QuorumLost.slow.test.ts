/** Tests the messages of the last node after its cluster has lost the quorum. */
import { assert, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { runCommand } from "./Commands.ts"
import { startCluster } from "./TestCluster.ts"
import { eventually, temporaryDirectory } from "./TestNode.ts"

interface Json {
  readonly leader: string | null
  readonly failureTolerance: number | null
  readonly members: ReadonlyArray<
    { readonly id: string; readonly healthy: boolean | null; readonly connected: boolean }
  >
}

it.live(
  "a node that has lost its quorum says so first, whom it cannot reach, and what to do",
  () =>
    Effect.gen(function*() {
      // With the tests' usual 300 ms, one slow sync of a busy disk would make a member unhealthy for a moment.
      const flags = ["--election-timeout", "1500ms", "--heartbeat", "100ms"]
      const cluster = yield* startCluster(yield* temporaryDirectory, ["n1", "n2", "n3"], { flags })
      const last = cluster.nodes.get("n3")!
      const status = (...more: ReadonlyArray<string>) => runCommand(["status", ...more, "--endpoint", last.ready.http])
      const before: Json = JSON.parse((yield* status("--json")).stdout)
      assert.strictEqual(before.failureTolerance, 1, `${JSON.stringify(before)}\n${cluster.logs()}`)
      assert.deepStrictEqual(before.members.map((member) => member.healthy), [true, true, true])
      for (const id of ["n1", "n2"]) {
        const victim = cluster.nodes.get(id)!
        yield* victim.signal("SIGKILL")
        yield* victim.ended
      }
      const lost = yield* eventually(
        "the loss is told",
        Duration.seconds(30),
        Effect.map(status(), ({ stdout }) => stdout.includes("LOST") ? stdout : undefined),
        cluster.logs
      )
      assert.match(lost, /^QUORUM LOST: n3 can reach only 1 of 3 voters, but 2 are needed/)
      assert.match(lost, /^Unreachable: n1 \(127\.0\.0\.1:\d+\), n2 \(127\.0\.0\.1:\d+\)$/m)
      assert.match(lost, /^n1 +unreachable +yes +NO /m)
      // A lost connection is noticed before the silence of the leader.
      const after = yield* eventually(
        "no leader is named",
        Duration.seconds(30),
        Effect.map(status("--json"), ({ stdout }) => {
          const told: Json = JSON.parse(stdout)
          return told.leader === null ? told : undefined
        }),
        cluster.logs
      )
      assert.deepStrictEqual([after.leader, after.failureTolerance], [null, null])
      assert.deepStrictEqual(after.members.map((member) => [member.id, member.healthy, member.connected]), [
        ["n1", false, false],
        ["n2", false, false],
        ["n3", null, true]
      ])
    }),
  120_000
)

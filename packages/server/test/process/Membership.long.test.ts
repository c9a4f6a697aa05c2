/** Tests joining and leaving a cluster, with real processes and keys. */
import { Keys } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import * as path from "node:path"
import { runCommand } from "./Commands.ts"
import { startLoad } from "./Load.ts"
import { allVote, clientOf, exchangeKeys, startCluster } from "./TestCluster.ts"
import { eventually, startNode, temporaryDirectory, within } from "./TestNode.ts"

const closing = Duration.seconds(20)

describe("nodes that come and go", () => {
  // scenario: M04
  it.live("a fourth node joins, catches up, votes, and serves what was there before", () =>
    Effect.gen(function*() {
      const cluster = yield* startCluster(yield* temporaryDirectory, ["n1", "n2", "n3"])
      const load = yield* startLoad("load", () => cluster.nodes.values(), 2)
      yield* within("the cluster takes writes", Duration.seconds(30), load.more(100))
      yield* exchangeKeys(["n1", "n2", "n3", "n4"].map(cluster.dirOf))
      const entrance = ["--node-id", "n4", "--join", cluster.nodes.get("n2")!.ready.raft]
      const fourth = yield* startNode(cluster.dirOf("n4"), entrance)
      yield* fourth.serves
      cluster.nodes.set("n4", fourth)
      yield* allVote(cluster, 4)
      yield* load.audit([fourth])
      const status = yield* runCommand(["status", "--json", "--endpoint", fourth.ready.http])
      assert.strictEqual(status.status, 0)
      const view = JSON.parse(status.stdout)
      assert.deepStrictEqual(view.members.map((member: { readonly id: string }) => member.id), ["n1", "n2", "n3", "n4"])
    }), 300_000)

  // scenario: T09
  it.live(
    "a node told to end by SIGTERM hands leadership over, and nobody's write fails",
    () =>
      Effect.gen(function*() {
        const cluster = yield* startCluster(yield* temporaryDirectory, ["n1", "n2", "n3"])
        const leader = yield* cluster.leader
        const leaving = cluster.nodes.get(leader)!
        const others = Array.from(cluster.nodes.values()).filter((node) => node !== leaving)
        const client = yield* clientOf(others)
        const termBefore = Number((yield* client.cluster()).term)
        yield* leaving.signal("SIGTERM")
        let writes = 0
        const writing = Effect.whileLoop({
          while: () => true,
          body: () => client.set(`during/${writes}`, "x"),
          step: () => writes++
        })
        const ended = yield* Effect.raceFirst(
          within("the node closes", closing, leaving.ended, leaving.stderr),
          writing
        )
        assert.strictEqual(ended?.status, 0, leaving.stderr())
        const view = yield* client.cluster()
        assert.notStrictEqual(view.leader, leader)
        assert.strictEqual(Number(view.term), termBefore + 1, "one election, held at once by the chosen successor")
        assert.isAbove(writes, 0)
        yield* client.set("after", "x")
      }),
    300_000
  )

  it.live(
    "a stranger is not admitted until its key is authorised, and is told which key to authorise where",
    () =>
      Effect.gen(function*() {
        const dir = yield* temporaryDirectory
        const cluster = yield* startCluster(dir, ["n1"])
        const member = cluster.nodes.get("n1")!
        const strangerDir = path.join(dir, "stranger")
        const { key } = yield* Keys.init(strangerDir)
        yield* Keys.authorize(strangerDir, path.join(cluster.dirOf("n1"), "id_ed25519.pub"))
        const stranger = yield* startNode(strangerDir, ["--node-id", "stranger", "--join", member.ready.raft])
        yield* eventually(
          "the stranger says what is missing",
          Duration.seconds(20),
          Effect.sync(() => stranger.stderr().includes(key.publicKey) ? true : undefined),
          stranger.stderr
        )
        const client = yield* clientOf([member])
        yield* client.set("still", "served")
        assert.deepStrictEqual((yield* client.cluster()).members.map(({ id }) => String(id)), ["n1"])
        assert.notInclude(stranger.stdout(), "ready")
        const refused = yield* Effect.flip(
          (yield* clientOf([stranger])).get("still", { timeout: Duration.millis(300) })
        )
        assert.strictEqual(refused._tag, "NoLeader")
        yield* runCommand([
          "keys",
          "authorize",
          path.join(strangerDir, "id_ed25519.pub"),
          "--data-dir",
          cluster.dirOf("n1")
        ])
        yield* stranger.serves
        assert.strictEqual(
          new TextDecoder().decode((yield* (yield* clientOf([stranger])).get("still")).value),
          "served"
        )
      }),
    300_000
  )

  it.live(
    "an operator adds a node that awaits a join, with the command from its log and under its own name",
    () =>
      Effect.gen(function*() {
        const dir = yield* temporaryDirectory
        const cluster = yield* startCluster(dir, ["n1"])
        const member = cluster.nodes.get("n1")!
        yield* exchangeKeys(["n1", "n2"].map(cluster.dirOf))
        const waiting = yield* startNode(cluster.dirOf("n2"), ["--node-id", "n2"])
        const [, address = "", publicKey = ""] = yield* eventually(
          "the node says that it awaits a join, and how it is admitted",
          Duration.seconds(20),
          Effect.sync(() =>
            /does not belong to a cluster yet.*: distkv member add n2 --address (\S+) --public-key '([^']+)'$/m.exec(
              waiting.stderr()
            ) ??
              undefined
          ),
          waiting.stderr
        )
        const add = (id: string, key: string) =>
          runCommand([
            ...["member", "add", id, "--address", address, "--public-key", key],
            ...["--endpoint", member.ready.http]
          ])
        const misnamed = yield* add("n5", publicKey)
        assert.strictEqual(misnamed.status, 1)
        assert.include(misnamed.stderr, "has the id n2, not n5")
        const added = yield* add("n2", path.join(cluster.dirOf("n2"), "id_ed25519.pub"))
        assert.strictEqual(added.status, 0, added.stderr)
        yield* waiting.serves
        cluster.nodes.set("n2", waiting)
        yield* allVote(cluster, 2)
        // On a busy machine the successor can be late. The old leader then stays, and the request is repeated.
        yield* eventually(
          "n2 leads",
          Duration.seconds(30),
          Effect.map(
            runCommand(["transfer", "n2", "--endpoint", member.ready.http]),
            ({ status }) => status === 0 ? true : undefined
          )
        )
        assert.strictEqual(yield* cluster.leader, "n2")
        const nobody = yield* runCommand(["transfer", "n9", "--endpoint", member.ready.http])
        assert.strictEqual(nobody.status, 1)
      }),
    300_000
  )

  // scenario: D03
  it.live("a node without space forwards, and gives leadership to one that has space", () =>
    Effect.gen(function*() {
      const cluster = yield* startCluster(yield* temporaryDirectory, ["n1", "n2", "n3"])
      const before = cluster.nodes.get("n3")!
      yield* before.signal("SIGTERM")
      yield* within("the node closes", closing, before.ended, before.stderr)
      const full = yield* cluster.restart("n3", ["--disk-reserve", String(2 ** 52)])
      const client = yield* clientOf([full])
      yield* client.set("through the full one", "x", { timeout: Duration.seconds(10) })
      // The full node refuses leadership or hands it over again. Either way, another node becomes the leader.
      yield* runCommand(["transfer", "n3", "--timeout", "5s", "--endpoint", full.ready.http])
      yield* eventually(
        "a node with space leads, and the cluster grows",
        Duration.seconds(30),
        Effect.gen(function*() {
          if ((yield* cluster.leader) === "n3") return undefined
          const grown = yield* Effect.option(client.set("more", "x".repeat(1000), { timeout: Duration.seconds(5) }))
          return grown._tag === "Some" ? grown.value : undefined
        })
      )
      assert.include(full.stderr(), "below the reserve")
    }), 300_000)
})

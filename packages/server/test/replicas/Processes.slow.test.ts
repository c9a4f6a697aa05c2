/** Processes of `distkv start` that all have the same variables. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import * as fs from "node:fs"
import * as path from "node:path"
import { until } from "../network/ReachableNode.ts"
import { clientOf } from "../process/TestCluster.ts"
import { type NodeProcess, startNode, temporaryDirectory, testLimitMs } from "../process/TestNode.ts"
import { makeForwarder, once, otherSecret, portOf, secret } from "./Replicas.ts"

const timeout = "1 minute"

const askCluster = (node: NodeProcess) => Effect.flatMap(clientOf([node]), (client) => client.cluster({ timeout }))

it.live(
  "replicas found one cluster and replace a lost directory, a clone starts anew, and one with --join never founds",
  () =>
    Effect.gen(function*() {
      const root = yield* temporaryDirectory
      const doors = yield* Effect.all([makeForwarder, makeForwarder, makeForwarder, makeForwarder])
      const start = Effect.fnUntraced(function*(place: 0 | 1 | 2 | 3, flags: ReadonlyArray<string>) {
        const node = yield* startNode(path.join(root, `r${place}`), flags, { env: { DISTKV_SECRET: secret } })
        doors[place].target.port = portOf(node.ready.raft)
        return node
      })
      const peers = ["--peers", doors.slice(0, 3).map(({ port }) => `localhost:${port}`).join()]
      const same = [...peers, "--replace-after", "600ms"]

      // With --peers, this one would found a cluster with itself. Its token comes through a pipe, which is read once.
      const pipe = path.join(root, "token")
      execFileSync("mkfifo", [pipe])
      const written = fs.promises.writeFile(pipe, otherSecret)
      const joiner = yield* start(3, ["--join", doors[3].address, "--expect", "1", "--operator-token-file", pipe])
      yield* Effect.promise(() => written)

      const [lost, ...kept] = yield* Effect.all([start(0, same), start(1, same), start(2, same)], { concurrency: 3 })
      for (const node of [lost, ...kept]) yield* node.serves
      yield* (yield* clientOf([lost])).set("k", "v", { timeout })
      const { clusterId } = yield* askCluster(lost)

      doors[0].target.port = 0
      yield* lost.signal("SIGKILL")
      yield* lost.ended
      fs.rmSync(path.join(root, "r0"), { recursive: true })
      const again = yield* start(0, same)
      yield* again.serves
      const expected = [again, ...kept].map(({ ready }) => ready.nodeId).sort().join()
      const cluster = yield* once("it has the vote", askCluster(again), ({ members }) =>
        members.filter(({ voter }) =>
          voter
        ).map(({ id }) => id).join() === expected)
      assert.strictEqual(cluster.clusterId, clusterId)
      assert.notStrictEqual(again.ready.nodeId, lost.ready.nodeId)
      assert.strictEqual(Buffer.from((yield* (yield* clientOf([again])).get("k", { timeout })).value).toString(), "v")

      const [original] = kept
      yield* original.signal("SIGSTOP")
      fs.cpSync(path.join(root, "r1"), path.join(root, "clone"), { recursive: true })
      yield* original.signal("SIGCONT")
      const markFile = path.join(root, "mark")
      fs.renameSync(path.join(root, "clone", "mark"), markFile)
      const clone = yield* startNode(path.join(root, "clone"), [...same, "--mark-file", markFile], {
        env: { DISTKV_SECRET: secret }
      })
      yield* until(
        "the clone has a new id",
        () => /ready/.test(clone.stdout()) && fs.existsSync(`${markFile}.set-aside`)
      )
      assert.notInclude(clone.stdout(), original.ready.nodeId)
      assert.include(clone.stderr(), "the old data is set aside")

      yield* until("it says why it waits", () => joiner.stderr().includes("no member of a cluster has answered"))
      assert.isNull((yield* askCluster(joiner)).clusterId)
      for (const node of [joiner, lost, again, ...kept]) assert.notInclude(node.stdout() + node.stderr(), "dkv_")
    }),
  testLimitMs
)

it.live("with --ephemeral, the one that stays serves after SIGTERM to the two others", () =>
  Effect.gen(function*() {
    const root = yield* temporaryDirectory
    const doors = yield* Effect.all([makeForwarder, makeForwarder, makeForwarder])
    const flags = ["--peers", doors.map(({ address }) => address).join(), "--ephemeral"]
    const start = (place: 0 | 1 | 2) =>
      Effect.tap(
        startNode(path.join(root, `r${place}`), flags, { env: { DISTKV_SECRET: secret } }),
        ({ ready }) => Effect.sync(() => void (doors[place].target.port = portOf(ready.raft)))
      )
    const [stays, ...going] = yield* Effect.all([start(0), start(1), start(2)], { concurrency: 3 })
    for (const node of [stays, ...going]) yield* node.serves
    for (const node of going) yield* node.signal("SIGTERM")
    for (const node of going) assert.strictEqual((yield* node.ended).status, 0)
    yield* (yield* clientOf([stays])).set("k", "v", { timeout })
    assert.include((yield* askCluster(stays)).replica?.waiting, "1 of 3 voters")
    // The last voter would wait for a newcomer.
    yield* stays.signal("SIGKILL")
  }), testLimitMs)

it.live("one of two replicas keeps its vote at SIGTERM", () =>
  Effect.gen(function*() {
    const doors = yield* Effect.all([makeForwarder, makeForwarder])
    const flags = ["--peers", doors.map(({ address }) => address).join(), "--expect", "2"]
    const start = Effect.fnUntraced(function*(place: 0 | 1) {
      const node = yield* startNode(yield* temporaryDirectory, flags, { env: { DISTKV_SECRET: secret } })
      doors[place].target.port = portOf(node.ready.raft)
      return node
    })
    const [stays, goes] = yield* Effect.all([start(0), start(1)], { concurrency: 2 })
    for (const node of [stays, goes]) yield* node.serves
    yield* goes.signal("SIGTERM")
    yield* goes.ended
    yield* until("the other names it", () => stays.stderr().includes(`no quorum without ${goes.ready.nodeId}`))
  }), testLimitMs)

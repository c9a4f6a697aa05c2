/** The old volumes of a cluster that `distkv recover` has replaced (I147). */
import { publicKeyOf, type ReplicaWorld, type SimNode, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { Cause, Context, Effect } from "effect"
import type { ClusterId } from "../../src/domain/Identity.ts"
import { beginFrom, remains } from "../../src/node/Offline.ts"
import { LogStore } from "../../src/ports/LogStore.ts"
import { StateStore } from "../../src/ports/StateStore.ts"
import { discover, followerOf, wholeCluster } from "./worlds.ts"

/** A meeting that began while the successor was down has to time out first. */
const meetingLimit = 6 * T

const setsAside = "has to start again with an empty directory"
const needsChoice = "lacks writes that this directory has"

/** Makes a new replica from the disk of a stopped one, as `recover` or `restore` does. */
const recover = (replicas: ReplicaWorld, from: SimNode, command: "recover" | "restore" = "recover"): SimNode => {
  const node = replicas.create()
  const storesOf = ({ disk }: SimNode) => {
    const { log, state } = disk.attach(replicas.world.root)
    return Context.add(Context.make(LogStore, log), StateStore, state)
  }
  const { address, id } = node
  const { replacedBy: _, ...old } = from.disk.identity!
  const identity = { ...old, nodeId: id, clusterId: id.slice(1).padStart(32, "0") as ClusterId }
  const self = { id, address, incarnation: old.incarnation, publicKey: publicKeyOf(id), http: null }
  const work = Effect.flatMap(Effect.provideContext(remains, storesOf(from)), (left) => {
    const replaces = command === "recover" ? { ...left, clusterId: old.clusterId! } : undefined
    return Effect.provideContext(Effect.scoped(beginFrom(identity, self, left.next, { replaces })), storesOf(node))
  })
  assert.strictEqual(replicas.world.runEffect(work, T)?._tag, "Success")
  replicas.lose(from.id)
  return node
}

/** Three voters with a key. The two followers have crashed. */
const withoutQuorum = (limits = {}) => {
  const replicas = wholeCluster(3, { checksRaft: false, settings: { limits, checkpointInterval: T } })
  const survivor = replicas.node(replicas.leader!.id)
  replicas.call(survivor.id, (kv) => kv.set("k", "v"))
  const old = replicas.all.filter((node) => node !== survivor)
  for (const node of old) Object.assign(node, { onEnd: () => {} }).crash()
  return { old, replicas, survivor }
}

const serve = (replicas: ReplicaWorld, ...nodes: ReadonlyArray<SimNode>): void => {
  for (const node of nodes) node.start()
  replicas.until("readiness (I147)", () => nodes.every(({ id }) => replicas.isReady(id)), 15 * T)
}

const reasonOf = ({ failure }: SimNode): string => Cause.pretty(failure ?? Cause.empty)

it("old members yield before they elect a leader, even if meetings are slow", () => {
  const { old, replicas, survivor } = withoutQuorum()
  survivor.crash()
  serve(replicas, recover(replicas, survivor))
  replicas.network.handshakeMs = 4.5 * T
  const { term } = old[0]!.disk
  for (const node of old) node.start()
  replicas.run(6 * T)
  for (const node of old) assert.include(reasonOf(node), setsAside, "I147")
  assert.strictEqual(old[0]!.disk.term, term)
})

it("they yield to a later member of a cluster that was recovered twice", () => {
  const { old, replicas, survivor } = withoutQuorum()
  survivor.crash()
  serve(replicas, recover(replicas, recover(replicas, survivor)))
  const later = replicas.create()
  serve(replicas, later)
  discover(replicas, Object.fromEntries(old.map(({ id }) => [id, [later.id]])))
  for (const node of old) node.start()
  replicas.run(T)
  for (const node of old) assert.include(reasonOf(node), setsAside, "I147")
})

it("old members that started first, and have taken no write, yield when the successor starts", () => {
  const { old, replicas, survivor } = withoutQuorum()
  survivor.crash()
  const successor = recover(replicas, survivor)
  serve(replicas, ...old)
  serve(replicas, successor)
  replicas.run(meetingLimit)
  for (const node of old) assert.include(reasonOf(node), setsAside, "I147")
})

it.each([
  ["fewer than the survivor never committed", 1, {}],
  ["only on disk", 1, { logWindowBytes: 1 }],
  ["no longer in the log", 40, { logEntries: 1 }]
])("old members stop for good if they have taken writes that are %s", (_, count, limits) => {
  const { old, replicas, survivor } = withoutQuorum(limits)
  replicas.exit(
    survivor.id,
    (kv) => Effect.all(Array.from({ length: 20 }, (_, i) => kv.set(`unsure${i}`, "")), { concurrency: "unbounded" })
  )
  survivor.crash()
  const successor = recover(replicas, survivor)
  serve(replicas, ...old)
  for (let i = 0; i < count; i++) replicas.call(old[0]!.id, (kv) => kv.set("k", "newer"))
  for (let i = 0; i < 4; i++) {
    replicas.call(old[0]!.id, (kv) => kv.transferLeadership())
    replicas.run(T)
  }
  serve(replicas, successor)
  replicas.run(meetingLimit)
  for (const node of old) assert.include(reasonOf(node), needsChoice, "I147")
  successor.crash()
  for (const node of old) node.start()
  replicas.run(T)
  for (const node of old) assert.include(reasonOf(node), needsChoice, "I147")
})

it("a drill on a copy stops no member, even if they ask it while they have no leader", () => {
  const { old, replicas, survivor } = withoutQuorum()
  survivor.crash()
  const drill = Object.assign(recover(replicas, survivor), { address: survivor.address })
  const ids = old.map(({ id }) => id)
  discover(replicas, Object.fromEntries(replicas.all.map(({ id }) => [id, ids])))
  // A visit by a member makes the others ask its address for a while, whoever is there by then.
  replicas.network.changeMeeting = (from, _to, text) =>
    text.replace(`"address":"${replicas.node(from).address}"`, `"address":"${drill.address}"`)
  drill.start()
  for (const node of old) node.start()
  replicas.run(8 * T)
  assert.isTrue(old.every(({ isRunning }) => isRunning), "I147")
})

it("a restored cluster stops no member of the original", () => {
  const { old, replicas, survivor } = withoutQuorum()
  survivor.crash()
  serve(replicas, recover(replicas, survivor, "restore"))
  serve(replicas, ...old)
  replicas.run(meetingLimit)
  assert.isTrue(old.every(({ isRunning }) => isRunning), "I147")
})

// fails-with: forgets-that-its-leader-lost-entries
it("a node whose peers were both rolled back stays stopped, so that its writes can be recovered", () => {
  const replicas = wholeCluster(3, { checksRaft: false, settings: { checkpointInterval: 60 * T } })
  const intact = replicas.node(followerOf(replicas))
  const others = replicas.all.filter((node) => node !== intact)
  for (const node of replicas.all) node.onEnd = () => {}
  replicas.run(T)
  const copies = others.map(({ disk }) => disk.copy())
  replicas.call(intact.id, (kv) => kv.set("k", "newer"))
  replicas.run(T)
  intact.pause()
  for (const [i, node] of others.entries()) {
    node.crash()
    node.disk.restore(copies[i]!)
  }
  serve(replicas, ...others)
  intact.resume()
  replicas.run(meetingLimit)
  assert.include(reasonOf(intact), "the leader lacks the committed entry")
  // The write is in no checkpoint, so a new run does not know that it is committed.
  intact.start()
  replicas.run(meetingLimit)
  assert.isFalse(intact.isRunning)
  assert.include(reasonOf(intact), "the leader lacks the committed entry at which this node has stopped")
  for (const node of others) node.crash()
  const successor = recover(replicas, intact)
  serve(replicas, successor)
  assert.strictEqual(new TextDecoder().decode(replicas.call(successor.id, (kv) => kv.get("k")).value), "newer")
})

it.each(["recover", "restore"] as const)("%s counts the age of the data, and the time until the start", (command) => {
  const replicas = wholeCluster(3, { checksRaft: false, settings: { checkpointInterval: T } })
  const source = replicas.node(replicas.leader!.id)
  for (const time of [50, 150, 400]) replicas.call(source.id, (kv) => kv.set(`${time}`, "", { ttl: time * T }))
  for (const node of replicas.all) Object.assign(node, { onEnd: () => {} }).crash()
  replicas.run(100 * T)
  const successor = recover(replicas, source, command)
  replicas.run(100 * T)
  serve(replicas, successor)
  const { entries } = replicas.call(successor.id, (kv) => kv.list())
  assert.deepStrictEqual(entries.map(({ key }) => key), ["400"], "I310")
  assert.closeTo(entries[0]!.expiresInMs!, 200 * T, 15 * T, "I141")
})

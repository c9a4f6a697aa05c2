/** A replica's event loop is blocked while a voter closes whose vote must go (I146). */
import { type ReplicaWorld, type ReplicaWorldOptions, T } from "@distkv/simulator/internal"
import { assert, it } from "@effect/vitest"
import { followerOf, sparesOf, wholeCluster } from "./worlds.ts"

const start = (count: number, options: ReplicaWorldOptions = {}): ReplicaWorld => {
  const replicas = wholeCluster(count, { ...(count === 2 ? { expect: 2 } : { omitsExpect: true }), ...options })
  replicas.network.silenceMs = T
  replicas.run(T)
  return replicas
}

const chooseByRole = (replicas: ReplicaWorld, role: string): readonly [string, string] => {
  const [leader, follower] = [replicas.leader!.id, followerOf(replicas)]
  return role === "leader" ? [leader, follower] : [follower, leader]
}

const stall = (replicas: ReplicaWorld, id: string, afterMs: number, forMs: number): void => {
  replicas.world.after(afterMs, () => replicas.node(id).pause())
  replicas.world.after(afterMs + forMs, () => replicas.node(id).resume())
}

const assertServes = (replicas: ReplicaWorld, id: string, when: string): void => {
  replicas.run(5 * T)
  assert.strictEqual(replicas.exit(id, (kv) => kv.set("k", "v"))._tag, "Success", `I146, ${when}`)
}

const measureClose = (replicas: ReplicaWorld, id: string): number => {
  const began = replicas.now
  replicas.close(id)
  return replicas.now - began
}

// fails-with: closes-during-a-stall
it.each([
  ["leader", "the other"],
  ["leader", "it"],
  ["follower", "the other"],
  ["follower", "it"]
])("the %s of two closes, and leaves a quorum whenever %s stalls", (role, who) => {
  for (const [i, atMs] of [-1500, -500, 1, 150, 205, 400, 900, 1300].entries()) {
    const replicas = start(2)
    const [closes, stays] = chooseByRole(replicas, role)
    stall(replicas, who === "it" ? closes : stays, 2 * T + atMs, [3, 1.5, 8][i % 3]! * T)
    replicas.run(2 * T)
    replicas.close(closes)
    replicas.run(8 * T)
    assertServes(replicas, stays, `after a stall at ${atMs} ms`)
  }
})

it("a stall of many short election timeouts leaves a quorum too", () => {
  const replicas = start(2, { settings: { electionTimeout: T / 5, heartbeat: T / 25 } })
  replicas.network.silenceMs = T / 5
  const [closes, stays] = chooseByRole(replicas, "leader")
  stall(replicas, stays, 1, 6 * T)
  replicas.close(closes)
  assertServes(replicas, stays, "after the stall")
})

// fails-with: stalled-voter-trusts-its-view
it.each([true, false])("a voter that stalls as it closes learns of another close (refusals: %s)", (answersForDead) => {
  const replicas = start(3)
  replicas.network.answersForDead = answersForDead
  const [stays, stalls] = chooseByRole(replicas, "leader")
  replicas.node(stalls).pause()
  replicas.run(1.5 * T)
  replicas.close(replicas.voters.find((id) => id !== stays && id !== stalls)!)
  replicas.run(3 * T)
  replicas.node(stalls).resume()
  replicas.close(stalls)
  assertServes(replicas, stays, "after both closes")
})

/** Closes the replicas, each `gapMs` after the one before, and returns the time until all have ended. */
const stopAll = (replicas: ReplicaWorld, gapMs: number): number => {
  const { all, now: began } = replicas
  all.forEach((node, i) => replicas.world.after(i * gapMs, () => node.close()))
  replicas.until("the end of the closes", () => all.every(({ isRunning }) => !isRunning), 40 * T)
  return replicas.now - began
}

/** Replicas that have all stopped and started again, `afterMs` after their first election. */
const restart = (count: number, gapMs: number, afterMs: number, seed = 1): ReplicaWorld => {
  const replicas = start(count, { seed })
  stopAll(replicas, gapMs)
  for (const node of replicas.all) node.start()
  for (const end = replicas.now + 40 * T; replicas.leader == null && replicas.now < end;) replicas.run(1)
  replicas.run(afterMs)
  return replicas
}

// fails-with: trusts-an-outdated-note, forgets-an-outdated-note
it.each([2, 3].flatMap((count) => ["leader", "follower"].map((role) => [count, role] as const)))(
  "right after a stop of all %i, the others close and leave a quorum to the %s, whoever stalls",
  (count, role) => {
    // The seed decides who leads, and so whether the new leader is noted as closed.
    for (let seed = 310; seed < 322; seed++) {
      const [gapMs, afterMs] = [seed % 4 === 0 ? 0 : 300, [5, 30, 120][seed % 3]!]
      for (const stalls of [0, 1]) {
        const replicas = restart(count, gapMs, afterMs, seed)
        const pair = chooseByRole(replicas, role)
        const [stays] = pair
        stall(replicas, pair[stalls]!, 1, 3 * T)
        for (const node of replicas.all) if (node.id !== stays) node.close()
        replicas.run(20 * T)
        assertServes(replicas, stays, `seed ${seed}, with a stall of ${pair[stalls]}`)
      }
    }
  }
)

it.each([2, 3])("a second stop of all %i does not wait for the silent addresses of those that have ended", (count) => {
  for (const [gapMs, afterMs] of [[0, 5], [0, 120], [300, 5], [300, 120], [300, 3 * T]] as const) {
    const replicas = restart(count, gapMs, afterMs)
    replicas.network.answersForDead = false
    assert.isBelow(stopAll(replicas, gapMs), 6 * T, `${afterMs} ms after the election, ${gapMs} ms apart`)
  }
})

// fails-with: voters-abandon-a-learner, stalled-learner-is-forgotten, resumed-voter-counts-a-surplus
it.each(["learner", "leader", "follower"])(
  "all voters close, and leave a quorum to a learner if the %s stalls",
  (who) => {
    // Over SSH, a learner's links outlast three election timeouts of silence.
    const cases = [T, 3 * T].flatMap((silenceMs) =>
      [true, false].flatMap((answersForDead) =>
        [-2500, -500, 1, 150, 450].map((atMs) => ({ silenceMs, answersForDead, atMs }))
      )
    )
    for (const { atMs, ...network } of cases) {
      const replicas = start(4)
      Object.assign(replicas.network, network)
      replicas.run(3 * T)
      const learner = sparesOf(replicas)[0]!
      stall(replicas, who === "learner" ? learner : chooseByRole(replicas, who)[0], 3 * T + atMs, 4 * T)
      replicas.run(3 * T)
      for (const id of replicas.voters) replicas.node(id).close()
      replicas.run(20 * T)
      assertServes(replicas, learner, `after a stall at ${atMs} ms, with ${JSON.stringify(network)}`)
    }
  }
)

// fails-with: waits-for-an-ended-learner
it.each([["has just ended", "crash", 0], ["has long been silent", "pause", 20 * T]] as const)(
  "a stop of all voters does not wait for a learner that %s",
  (_, fault, agoMs) => {
    const replicas = start(4)
    replicas.network.answersForDead = false
    replicas.run(3 * T)
    replicas.network.closedLinks.killShare = 1
    replicas.node(sparesOf(replicas)[0]!)[fault]()
    replicas.run(agoMs)
    const began = replicas.now
    replicas.close(...replicas.voters)
    assert.isBelow(replicas.now - began, 4 * T)
  }
)

// fails-with: waits-for-a-dead-voter
it.each(["leader", "follower"])("the %s of two does not wait for a voter whose address refuses it", (role) => {
  const replicas = start(2)
  const [closes, other] = chooseByRole(replicas, role)
  replicas.node(other).crash()
  assert.isBelow(measureClose(replicas, closes), 2 * T)
})

it("the wait for a silent voter ends, and does not begin long after the last leader", () => {
  for (const [silentMs, least, most] of [[0, 14 * T, 17 * T], [20 * T, 0, T]] as const) {
    const replicas = start(2)
    const [closes, other] = chooseByRole(replicas, "leader")
    replicas.node(other).pause()
    replicas.run(silentMs)
    assert.closeTo(measureClose(replicas, closes), (least + most) / 2, (most - least) / 2)
    assert.strictEqual(replicas.logged.some((line) => line.includes("no quorum until this one returns")), least > 0)
  }
})

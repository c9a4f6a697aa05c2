/** The real client on a simulated host, and its load. */
import { type DistKv, Op, type ServiceError } from "@distkv/core"
import type { Prng, SimCluster } from "@distkv/simulator"
import { Cause, Effect, Exit, Stream } from "effect"
import type { Call } from "../../src/calls/Call.ts"
import type { Address, Resolve } from "../../src/choice/Job.ts"
import { makeChooser, makeTimers, remoteOverChooser } from "../../src/failover/Cluster.ts"
import { makeService } from "../../src/service/Service.ts"
import { type Ledger, timeoutMs } from "./Ledger.ts"
import { SimLink } from "./SimLink.ts"
import { Connection, type Host, type Wire } from "./Wires.ts"

type Service = DistKv["Service"]

/** An endpoint for each node, one name for all of them, or one proxy in front of them. */
export type Topology = "direct" | "name" | "proxy"

export interface ClientWorld {
  readonly cluster: SimCluster
  readonly ledger: Ledger
  readonly random: Prng
  readonly host: Host
  readonly topology: Topology
  readonly protocol: "frames" | "http"
  /** False if each HTTP request may reach another node, as behind a proxy that reads them. */
  readonly keepsAlive: boolean
  /** By node, in the order of the endpoints. */
  readonly wires: ReadonlyMap<string, Wire>
  /** Rises when all nodes get new addresses. Their old ones then refuse connections. */
  era: number
  isLoaded: boolean
  /** False in a storm. */
  readonly hasOneFault: boolean
  /** The last time at which a fault began or ended. */
  changedAt: number
}

const findKey = (call: Call): string | undefined =>
  call.name === "set" ? call.args[0] : call.name === "txn" ? (call.args[0].then![0] as SetOp).set.key : undefined

type SetOp = ReturnType<typeof Op.set>

const makeAddress = (world: ClientWorld, id: string, pick: () => string): Address<SimLink> => ({
  id,
  link: (listener) =>
    new SimLink({
      url: id,
      sendsSeparately: world.protocol === "http",
      keepsAlive: world.keepsAlive,
      client: world.host,
      dial: (onReset) => {
        const node = pick()
        return new Connection(world.cluster, world.host, node, world.wires.get(node)!, onReset)
      },
      onSent: (call) => {
        const key = findKey(call)
        if (key?.startsWith("k/") === true) world.ledger.noteSent(key)
      }
    }, listener)
})

/** The node that never runs. */
export const nobody = "off"

const makeEndpoints = (world: ClientWorld): ReadonlyArray<Resolve<SimLink>> => {
  const { cluster, host, topology, wires } = world
  const ids = [...wires.keys()]
  if (topology === "direct") {
    return ids.map((id) => (done) =>
      void host.after(world.random.between(0, 2), () => done([makeAddress(world, id, () => id)]))
    )
  }
  if (topology === "name") {
    const list = (era: number) =>
      ids.map((id) => makeAddress(world, `${id}.${era}`, () => era === world.era ? id : nobody))
    return [(done) => void host.after(5, () => done(list(world.era)))]
  }
  const members = ids.filter((id) => id.startsWith("n"))
  let turn = 0
  // Like nginx, it goes round, and passes over a node that refuses the connection.
  const pick = (): string => {
    const running = members.filter((id) => cluster.node(id).services !== null)
    return running.length === 0 ? nobody : running[turn++ % running.length]!
  }
  return [(done) => done([makeAddress(world, "proxy", pick)])]
}

const makeClient = (world: ClientWorld, unnumbered: number): readonly [Service, () => void] => {
  const { host } = world
  const credentials = { generation: 0, reloadCredentials: () => false }
  const chooser = makeChooser(makeEndpoints(world), makeTimers(host.context), credentials)
  return [makeService(remoteOverChooser(chooser, unnumbered), host.clock, Effect.never), () => chooser.close()]
}

/** Makes one call, and notes it. `mustBeServed` gets the time of its start. */
const callOnce = (world: ClientWorld, kv: Service, key: string, mustBeServed: (startedAt: number) => boolean) =>
  Effect.suspend(() => {
    const { cluster, host, ledger, random } = world
    const [startedAt, began, { acknowledged }] = [cluster.now, host.runningMs, ledger]
    const what = random.pick(["get", "set", "txn"])
    const options = { timeout: timeoutMs }
    const call: Effect.Effect<{ readonly revision: number }, ServiceError> = what === "get"
      ? Effect.catchTag(kv.get("absent", options), "KeyNotFound", Effect.succeed)
      : what === "set"
      ? kv.set(key, "v", { ...options, ifRevision: random.pick([0, undefined]) })
      : kv.txn({ then: [Op.set(key, "v"), Op.get(key)] }, options)
    return Effect.map(Effect.result(call), (outcome) => {
      ledger.noteCall(`${what} ${key}`, outcome, host.runningMs - began, world.hasOneFault && mustBeServed(startedAt))
      if (what !== "get") ledger.noteWrite(key, outcome)
      else if (outcome._tag === "Success") ledger.noteRead(outcome.success.revision, acknowledged)
    })
  })

/** Sets one key three times at once. Over frames, the order may change while a fault begins or ends. */
const writeBurst = (world: ClientWorld, kv: Service, key: string): Effect.Effect<void> =>
  Effect.suspend(() => {
    const { cluster, ledger } = world
    const startedAt = cluster.now
    const writes = ["1", "2", "3"].map((value) => Effect.result(kv.set(key, value, { timeout: timeoutMs })))
    return Effect.map(Effect.all(writes, { concurrency: "unbounded" }), (outcomes) => {
      const isCalm = world.hasOneFault && startedAt - world.changedAt > settleMs
      if (isCalm || world.protocol === "http") ledger.noteBurst(key, outcomes)
    })
  })

/** A fault has settled after this time: its node has noticed it, and the others have elected a leader. */
const settleMs = 1500

/** Starts a client that lives on, with a watch; one whose writes have no numbers; and commands with a single call. */
export const startClients = (world: ClientWorld): void => {
  const { cluster, host, ledger, random } = world
  const start = (effect: Effect.Effect<unknown, unknown>) =>
    host.fork(effect).addObserver((exit) => {
      if (Exit.isFailure(exit)) cluster.world.violate("I73", Cause.pretty(exit.cause))
    })
  const repeat = (name: string, pauseMs: number, call: (key: string) => Effect.Effect<void>) =>
    start(Effect.gen(function*() {
      for (let i = 0; world.isLoaded; i++) {
        yield* Effect.andThen(call(`k/${name}/${i}`), Effect.sleep(random.exponential(pauseMs)))
      }
    }))
  const [lasting] = makeClient(world, 0)
  for (const name of ["a", "b", "c"]) repeat(name, 100, (key) => callOnce(world, lasting, key, () => true))
  repeat("burst", 700, (key) => writeBurst(world, lasting, `ordered/${key}`))
  start(Stream.runForEach(
    lasting.watch({ prefix: "k/" }, { sinceRevision: 1 }),
    (message) => Effect.sync(() => ledger.noteWatched(message))
  ))
  // A write without a number is bound to its node. It can avoid a fault only if it can see it first.
  const isSettled = (startedAt: number) => world.topology !== "proxy" && startedAt - world.changedAt > settleMs
  const [unnumbered] = makeClient(world, Infinity)
  repeat("u", 200, (key) => callOnce(world, unnumbered, key, isSettled))
  repeat("once", 300, (key) =>
    Effect.suspend(() => {
      const [kv, close] = makeClient(world, 1)
      return Effect.map(callOnce(world, kv, key, isSettled), close)
    }))
}

/**
 * Clients that outlive every replica, and check what must hold from one epoch to the next.
 *
 * - I96: no call is served by one cluster if it began after a later cluster had answered one.
 * - I97: revisions never fall, and no two hold the lock, each by its own clock.
 * - I98: what an epoch loses is the end of its writes, and nothing if it was sealed.
 * - I311: if writes wait for their upload, nothing is lost that a reply, a stale read or a watch has shown.
 * - I141: no key with a time to live ends early, although each start from the bucket advances the clock.
 * - I99: a restore gives exactly the state at one revision.
 */
import { DistKv, type Entry, type LeaseId, type ManyResult, Op, type WatchMessage } from "@distkv/core"
import { Effect, Exit, Stream } from "effect"
import { T } from "../replicas/ReplicaWorld.ts"
import type { Prng } from "../world/Prng.ts"
import type { SimNode } from "../world/SimNode.ts"
import type { BucketWorld } from "./BucketWorld.ts"

interface Write {
  readonly key: string
  readonly revision: number
  readonly clusterId: string
  /** The world's time of the answer. */
  readonly at: number
}

/** Holders allow for clocks that run faster than theirs by this much. */
const trustedShare = 0.9

export class EpochClients {
  readonly writes: Array<Write> = []
  locks = 0
  failures = 0
  private readonly world: BucketWorld
  private readonly random: Prng
  /** The keys that a read at any node or a watch has shown. */
  private readonly seen = new Set<string>()
  private sent = 0
  private highest = 0
  /** The latest epoch that has answered a call. */
  private latestEpoch = -1
  private holder: { readonly lease: LeaseId; readonly ttl: number; until: number } | null = null
  private timed: { readonly key: string; readonly until: number } | null = null
  private isOver = false

  constructor(world: BucketWorld, everyMs: number) {
    this.world = world
    this.random = world.replicas.world.random.fork("clients")
    const calls = [this.write, this.write, this.read, this.lock, this.keepAlive, this.useTimedKey]
    if (world.waitsForUploads) calls.push(this.peek, this.watch, this.writeAfterPastRead)
    const repeat = () =>
      world.replicas.world.after(this.random.exponential(everyMs), () => {
        if (this.isOver) return
        this.random.pick(calls)()
        repeat()
      })
    repeat()
  }

  private violate(invariant: string, message: string): void {
    this.world.replicas.world.violate(invariant, message)
  }

  private pickNode(): SimNode | undefined {
    const serving = this.world.replicas.all.filter(({ isPaused, services }) => services !== null && !isPaused)
    return serving.length === 0 ? undefined : this.random.pick(serving)
  }

  private call<A, E>(
    run: (kv: DistKv["Service"]) => Effect.Effect<A, E>,
    done: (value: A, clusterId: string) => void
  ): void {
    const node = this.pickNode()
    if (node === undefined) return
    const [{ host }, { latestEpoch }] = [node, this]
    node.fork(DistKv.use((kv) => Effect.all([run(kv), kv.status])))?.addObserver((exit) => {
      if (!Exit.isSuccess(exit) || host?.isDead !== false) return void this.failures++
      const [value, { clusterId }] = exit.value
      const epoch = this.world.epochs.indexOf(clusterId ?? "")
      if (epoch < Math.max(0, latestEpoch)) {
        this.violate("I96", `${node.id} has served for epoch ${epoch} after ${latestEpoch}`)
      }
      this.latestEpoch = Math.max(this.latestEpoch, epoch)
      done(value, clusterId!)
    })
  }

  private readonly write = (): void => this.writeBy((kv, key) => kv.set(key, key))

  /** Its replay needs a snapshot with the history. */
  private readonly writeAfterPastRead = (): void => {
    const atRevision = this.writes.at(-this.random.int(1, 8))?.revision
    if (atRevision === undefined || this.random.chance(0.8)) return
    this.writeBy((kv, key) => kv.txn({ then: [Op.get("lock", { atRevision }), Op.set(key, key)] }))
  }

  private readonly peek = (): void => {
    const keys = [0, 1, 2, 3].map((back) => `w/${this.sent - back}`)
    const note = ({ entries }: ManyResult): void => entries.forEach((entry) => entry && this.seen.add(entry.key))
    this.callUnordered((kv) => Effect.map(kv.getMany(keys, { consistency: "stale" }), note))
  }

  private readonly watch = (): void => {
    const note = (message: WatchMessage): void => {
      for (const event of message._tag === "Changes" ? message.events : []) {
        if (event._tag === "Put") this.seen.add(event.entry.key)
      }
    }
    this.callUnordered((kv) =>
      Effect.timeout(Stream.runForEach(kv.watch({ prefix: "w/" }), (message) => Effect.succeed(note(message))), T)
    )
  }

  /** For calls that an earlier epoch may still serve. */
  private callUnordered(run: (kv: DistKv["Service"]) => Effect.Effect<void, unknown>): void {
    this.pickNode()?.fork(Effect.ignore(DistKv.use(run)))
  }

  private writeBy(
    run: (kv: DistKv["Service"], key: string) => Effect.Effect<{ readonly revision: number }, unknown>
  ): void {
    const [key, { highest }] = [`w/${++this.sent}`, this]
    this.call((kv) => run(kv, key), ({ revision }, clusterId) => {
      if (revision <= highest) this.violate("I97", `${key} has got revision ${revision} after ${highest}`)
      this.highest = Math.max(this.highest, revision)
      this.writes.push({ key, revision, clusterId, at: this.world.replicas.now })
    })
  }

  private readonly read = (): void => {
    const consistency = this.random.pick(["linearizable", "lease"] as const)
    this.call((kv) => kv.getMany(["lock"], { consistency }), () => undefined)
  }

  private readonly lock = (): void => {
    const { replicas } = this.world
    const [began, ttl] = [replicas.now, this.random.pick([2 * T, 5 * T, 25 * T, 45 * T])]
    const acquire = (kv: DistKv["Service"]) =>
      Effect.flatMap(
        kv.leases.grant({ ttl }),
        ({ id }) => Effect.map(kv.set("lock", "", { lease: id, ifRevision: 0 }), () => id)
      )
    this.call((kv) => Effect.catchTag(acquire(kv), "CompareFailed", () => Effect.succeed(null)), (lease) => {
      const until = began + trustedShare * ttl
      if (lease === null || until <= replicas.now) return
      if (replicas.now < (this.holder?.until ?? 0)) this.violate("I97", `lease ${lease} has got a lock that is held`)
      this.holder = { lease, ttl, until }
      this.locks++
    })
  }

  private readonly keepAlive = (): void => {
    const [{ holder }, began] = [this, this.world.replicas.now]
    if (holder === null || began >= holder.until || this.random.chance(0.7)) return
    this.call((kv) => kv.leases.keepAlive(holder.lease), () => {
      holder.until = Math.max(holder.until, began + trustedShare * holder.ttl)
    })
  }

  /** A twin without a time to live tells an ended key from a lost one. */
  private readonly useTimedKey = (): void => {
    const { timed, world: { replicas } } = this
    if (timed === null || replicas.now >= timed.until) {
      const [key, ttl] = [`t/${++this.sent}`, this.random.pick([5 * T, 30 * T])]
      this.timed = { key, until: replicas.now + trustedShare * ttl }
      return this.call((kv) => kv.txn({ then: [Op.set(key, "", { ttl }), Op.set(`${key}/twin`, "")] }), () => undefined)
    }
    this.call((kv) => kv.getMany([timed.key, `${timed.key}/twin`]), ({ entries: [entry, twin] }) => {
      if (entry === null && twin !== null && replicas.now < timed.until) {
        this.violate("I141", `${timed.key} ended early`)
      }
    })
  }

  /** Ends the calls, checks the data and some restores, and returns the acknowledged writes that are lost. */
  verify(checkRestore?: (entries: ReadonlyArray<Entry>) => unknown): ReadonlyArray<Write> {
    const { random, world, world: { replicas } } = this
    this.isOver = true
    replicas.run(12 * T)
    const stored = replicas.call(
      replicas.all[0]!.id,
      (kv) => Stream.runCollect(kv.entries({ prefix: "w/", keysOnly: true, timeout: "30 seconds" }))
    )
    const keys = new Set(stored.map(({ key }): string => key))
    const lost = this.writes.filter(({ key }) => !keys.has(key))
    const missing = [...lost.map(({ key }) => key), ...this.seen].find((key) => !keys.has(key))
    if (world.waitsForUploads && missing !== undefined) this.violate("I311", `${missing} was seen, and is lost`)
    for (const { clusterId, key, revision } of lost) {
      const { moment, standing } = world.links.findLast((link) => link.clusterId === clusterId)!
      const isEnd = revision > moment.revision && clusterId !== world.tail!.clusterId
      if (standing === "sealed" || !isEnd) this.violate("I98", `${key} is lost from a chain that is ${standing}`)
    }
    // The first check runs beside the leader's pruning. The moments to restore must then stay.
    world.verify()
    for (const node of replicas.all) node.pause()
    replicas.run(T)
    const { latest, oldest } = world.verify()
    const kept = stored.filter(({ modRevision }) => modRevision >= oldest.revision)
    const marks = world.links.flatMap(({ marks }) => marks).filter(({ at }) => at >= oldest.at)
    const check = ({ entries, revision }: ReturnType<BucketWorld["restore"]>, least: number): void => {
      checkRestore?.(entries)
      const expected = stored.filter(({ modRevision }) => modRevision <= revision).map(({ key }) => key)
      const found = entries.filter(({ key }) => key.startsWith("w/")).map(({ key }) => key)
      if (revision < least || found.join() !== expected.join()) {
        this.violate("I99", `revision ${revision} is restored wrongly`)
      }
    }
    check(world.restore(), Math.max(latest.revision, ...stored.map(({ modRevision }) => modRevision)))
    const mark = marks.length === 0 ? oldest : random.pick(marks)
    const isTwice = world.tail!.setbacks?.some(({ from, to }) => to <= mark.at && mark.at <= from) === true
    if (!isTwice) check(world.restore({ at: mark.at }), mark.revision)
    // What happens while the bucket is away may be in a snapshot only.
    const logged = kept.filter(({ modRevision }) => world.hasLogged(modRevision))
    if (logged.length > 0) {
      const { modRevision: revision } = random.pick(logged)
      const restored = world.restore({ revision })
      if (restored.revision !== revision) this.violate("I99", `${restored.revision} is restored for ${revision}`)
      check(restored, revision)
    }
    replicas.check()
    return lost
  }
}

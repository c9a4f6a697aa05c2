/**
 * Ephemeral replicas with a continuous backup, on a platform that replaces each one that stops itself.
 *
 * It checks every record (I95): the chain is never forked or emptied, and only its owner continues it. Its name
 * stays (I150), no node is wrongly taken for an old copy (I151), and a seal has all objects that it needs (I152).
 * If writes wait for their upload, no replica applies an entry that the chain lacks (I311).
 */
import {
  backupTo,
  type Base,
  declareDead,
  decodeRecord,
  type Link,
  type Moment,
  openChain,
  partKey,
  recordKey,
  recordsPrefix,
  restoreMoment,
  rewindChain,
  type Rewound,
  verifyChain
} from "@distkv/backup/internal/testing"
import { type Entry, MemoryStateStore, type SettingsInput, SnapshotReader } from "@distkv/core"
import { MakeBackup, type NodeView, type NoteFile } from "@distkv/core/internal/simulator"
import { Cause, Context, Effect, Exit, Stream } from "effect"
import { ReplicaWorld, type ReplicaWorldOptions, T } from "../replicas/ReplicaWorld.ts"
import type { SimNode } from "../world/SimNode.ts"
import { type BucketChange, SimBucket } from "./SimBucket.ts"

const scratch = Effect.sync(() => MemoryStateStore.make(new MemoryStateStore.MemoryState()))

/** A new snapshot follows after about this many records. */
const recordsPerSnapshot = 12

export class BucketWorld {
  readonly replicas: ReplicaWorld
  readonly bucket: SimBucket
  /** Every record that has ever been the last one, in order. */
  readonly links: Array<Link> = []
  /** The reasons of the replicas that have stopped themselves. */
  readonly stops: Array<string> = []
  /** The replicas whose close has failed, because they could not write their last records. */
  readonly failedCloses: Array<string> = []
  /** These replicas discover only each other, and the others do not discover them. */
  hidden: ReadonlySet<string> = new Set()
  /** The option `cluster` of new replicas, and that of each replica at its next start. */
  name: string | null = null
  readonly names = new Map<string, string | null>()
  /** These replicas lack the option `backup` at their next start. */
  readonly withoutBucket: Set<string> = new Set()
  /** While this is true, replicas may stop because their volumes are old. */
  hasOldVolumes = false
  /** True while all replicas have had settings by which writes wait for their upload. */
  waitsForUploads: boolean
  /** The last entry of each cluster that could be restored. */
  private readonly restorable = new Map<string | null | undefined, number>()
  private readonly notes = new Map<string, string | null>()

  constructor(options: ReplicaWorldOptions = {}) {
    const settings: SettingsInput = { ephemeral: true, ...options.settings }
    this.waitsForUploads = settings.ephemeral === true && settings.backupInterval === undefined
    const leastChainBytes = recordsPerSnapshot * 32 * 1024
    this.replicas = new ReplicaWorld({
      ...options,
      settings,
      checksRaft: false,
      hasBucket: true,
      services: (host) =>
        this.withoutBucket.has(host.label) ? Context.empty() : Context.make(
          MakeBackup,
          backupTo({
            bucket: this.bucket.client(host),
            name: this.names.get(host.label) ?? null,
            noteFile: this.makeNoteFile(host.label),
            scratch,
            leastChainBytes
          })
        )
    })
    this.replicas.network.resolve = (id) =>
      Effect.sync(() =>
        this.replicas.all.filter((node) => this.hidden.has(node.id) === this.hidden.has(id)).map((node) => node.address)
      )
    this.bucket = new SimBucket(this.replicas.world)
    this.bucket.onChange.push((change) => this.checkRecord(change))
    this.replicas.view.onApplied = (view, { index }) => this.checkApplied(view, index)
  }

  get tail(): Link | undefined {
    return this.links.at(-1)
  }

  /** The clusters that the chain has had, in order. */
  get epochs(): ReadonlyArray<string> {
    return [...new Set(this.links.map(({ clusterId }) => clusterId))]
  }

  /** True if a record has the entry that made this revision. */
  hasLogged(revision: number): boolean {
    return this.links.some(({ marks }, place) =>
      marks.length > 0 && this.links[place - 1]!.moment.revision < revision && revision <= marks.at(-1)!.revision
    )
  }

  /** Starts replicas. One that closes is gone with its disk; one that learns of its cluster's end is replaced. */
  add(count = 1, own: SettingsInput = {}): ReadonlyArray<SimNode> {
    const { replicas } = this
    if (own.ephemeral === false || own.backupInterval !== undefined) this.waitsForUploads = false
    return Array.from({ length: count }, () => {
      const node = replicas.create(undefined, own)
      const { onEnd } = node
      this.names.set(node.id, this.name)
      node.onEnd = () => {
        const reason = node.failure === null ? "" : Cause.pretty(node.failure)
        if (reason.includes("was not sealed")) {
          this.failedCloses.push(node.id)
          node.condition = "down"
        }
        if (reason.includes("is an old copy: s3:")) {
          return this.hasOldVolumes
            ? void this.stops.push(reason)
            : replicas.world.violate("I151", `${node.id}: ${reason}`)
        }
        if (!/this cluster (was|has sealed)/.test(reason)) return onEnd(node)
        this.stops.push(reason)
        replicas.world.after(0, () => {
          if (!replicas.replicas.has(node.id)) return
          replicas.lose(node.id)
          this.add(1, own)
        })
      }
      node.start()
      return node
    })
  }

  /** Closes replicas at once. The timer of an earlier fault may start one again as soon as it has closed. */
  close(nodes: ReadonlyArray<SimNode>): void {
    const before = nodes.map(({ runs }) => runs)
    for (const node of nodes) node.close()
    const haveClosed = () => nodes.every(({ isRunning, runs }, i) => !isRunning || runs !== before[i])
    this.replicas.until("the end of the close", haveClosed, 200 * T)
  }

  /** Closes replicas at once, as a platform does, and takes their disks. */
  stop(nodes: ReadonlyArray<SimNode> = this.replicas.all): void {
    this.close(nodes)
    this.kill(nodes)
  }

  kill(nodes: ReadonlyArray<SimNode> = this.replicas.all): void {
    for (const { id } of nodes) if (this.replicas.replicas.has(id)) this.replicas.lose(id)
  }

  /** Takes snapshots of all volumes. The result cuts the power, and starts the replicas on those snapshots. */
  snapshotVolumes(): () => void {
    const copies = this.replicas.all.map((node) => ({ node, copy: node.disk.copy(), note: this.notes.get(node.id) }))
    return () => {
      for (const { copy, node, note = null } of copies) {
        node.crash()
        node.disk.restore(copy)
        this.notes.set(node.id, note)
      }
      // What the later lives have sent must not reach the earlier ones.
      this.replicas.run(T)
      for (const { node } of copies) node.start()
    }
  }

  /** True if the bucket has a snapshot, and all records from there to the last one. */
  hasAllFrom(base: Base | null | undefined): boolean {
    if (base == null) return false
    const parts = Array.from({ length: base.parts }, (_, part) => partKey(base.folder, part))
    const records = this.links.filter(({ number }) => number >= base.from).map(({ number }) => recordKey(number))
    return [...parts, ...records].every((key) => this.bucket.objects.has(key))
  }

  /** Waits until all replicas are ready members of the chain's cluster. */
  awaitServing(limitMs = 30 * T): void {
    const { replicas } = this
    const serves = ({ id }: SimNode) => replicas.isReady(id) && replicas.status(id)?.clusterId === this.tail?.clusterId
    replicas.until("a cluster that serves (I100)", () => replicas.all.every(serves), limitMs)
  }

  /** Runs a command, as an operator would. Throws its error. */
  private command<A, E>(run: (chain: ReturnType<typeof openChain>) => Effect.Effect<A, E>): A {
    const { world } = this.replicas
    const exit = world.runEffect(run(openChain(this.bucket.client(world.root, "operator"))), 600 * T)
    this.replicas.check()
    if (exit === undefined) throw new Error("the command has not ended")
    if (Exit.isFailure(exit)) throw Cause.squash(exit.cause)
    return exit.value
  }

  restore(moment: Moment = {}): { readonly revision: number; readonly entries: ReadonlyArray<Entry> } {
    return this.command((chain) =>
      Effect.scoped(Effect.gen(function*() {
        const { pieces, revision } = yield* restoreMoment(chain, moment, yield* scratch)
        const entries: Array<Entry> = []
        const reader = new SnapshotReader({
          header: () => undefined,
          row: (row) => void (row._tag === "Entry" && entries.push(row.entry))
        })
        yield* Stream.runForEach(pieces, (piece) => Effect.sync(() => reader.push(piece)))
        reader.end()
        return { revision, entries }
      }))
    )
  }

  verify(): Effect.Success<ReturnType<typeof verifyChain>> {
    return this.command(verifyChain)
  }

  declareDead(): Link {
    return this.command(declareDead)
  }

  rewind(moment: Moment): Rewound {
    return this.command((chain) => rewindChain(chain, moment, scratch))
  }

  private makeNoteFile(id: string): NoteFile {
    const { notes } = this
    return {
      read: Effect.sync(() => notes.get(id) ?? null),
      write: (text) => Effect.sync(() => void notes.set(id, text))
    }
  }

  /** All that a caller sees, by a reply, a read, a watch, a job or a command of Redis, comes from applied entries. */
  private checkApplied({ id, machine }: NodeView, index: number): void {
    if (!this.waitsForUploads || index === 1 || (machine.membership.level ?? 0) < 6) return
    const uploaded = this.restorable.get(this.replicas.replicas.get(id)?.disk.identity?.clusterId) ?? 0
    if (index > uploaded) this.replicas.world.violate("I311", `${id} has applied entry ${index}, which the chain lacks`)
  }

  private checkRecord({ bytes, client, key, kind }: BucketChange): void {
    const record = key.startsWith(recordsPrefix) ? decodeRecord(bytes) : null
    if (record === null || typeof record === "string") return
    const [{ link }, { tail }] = [record, this]
    const fail = (what: string, invariant = "I95") =>
      this.replicas.world.violate(invariant, `${client} has ${what}: ${key}`)
    if (kind === "remove") return link.number >= (tail?.floor?.record ?? 0) ? fail("pruned a kept record") : undefined
    // A late request may create a number that was pruned.
    if (link.number <= (tail?.number ?? 0)) return
    this.links.push(link)
    const uploaded = Math.max(this.restorable.get(link.clusterId) ?? 0, link.base === null ? 0 : link.last.index)
    this.restorable.set(link.clusterId, uploaded)
    if (this.replicas.view.nonVoters.has(client)) return fail("written with voter: false", "I229")
    if (link.previous !== (tail?.checksum ?? 0)) return fail("forked the chain")
    if (tail === undefined) return
    if (tail.name !== undefined && link.name !== tail.name) return fail("changed the name", "I150")
    if (link.standing === "sealed" && !this.hasAllFrom(link.base)) return fail("sealed over missing objects", "I152")
    if (tail.base !== null && link.base === null) return fail("founded an empty store over data")
    if (link.clusterId !== tail.clusterId) return link.term === 0 ? undefined : fail("written to another's chain")
    // The same voters give the same id. They can found again only if none of them has entered the dead cluster.
    const isFoundedAgain = tail.term === 0 && link.term === 0 && link.reached > tail.reached &&
      this.replicas.all.every(({ disk }) => disk.identity?.clusterId !== link.clusterId)
    if (tail.standing === "dead" && !isFoundedAgain) fail("continued a dead cluster")
    // Entries that have vanished can be appended again after an earlier snapshot.
    else if (link.term !== 0 && link.last.index < tail.last.index && this.hasAllFrom(tail.base)) {
      fail("taken entries back")
    }
  }
}

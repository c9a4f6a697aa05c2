/**
 * Ephemeral replicas with a continuous backup, on a platform that replaces each one that stops itself.
 *
 * It checks every record (I95): the chain is never forked or emptied, and only its owner continues it.
 */
import { Cause, Context, Effect, Exit, Stream } from "effect"
import { backupTo, openChain } from "../../backup/Backup.ts"
import { recordsPrefix } from "../../backup/chain/Chain.ts"
import { decodeRecord, type Link } from "../../backup/chain/Record.ts"
import { declareDead, type Moment, restoreMoment, verifyChain } from "../../backup/Restoring.ts"
import type { SettingsInput } from "../../DistKvSettings.ts"
import type { Entry } from "../../domain/Entry.ts"
import { SnapshotReader } from "../../formats/SnapshotReader.ts"
import { MakeBackup } from "../../node/BackupHook.ts"
import * as MemoryStateStore from "../../ports/MemoryStateStore.ts"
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
  /** These replicas discover only each other, and the others do not discover them. */
  hidden: ReadonlySet<string> = new Set()

  constructor(options: ReplicaWorldOptions = {}) {
    const settings: SettingsInput = { ephemeral: true, ...options.settings }
    const leastChainBytes = recordsPerSnapshot * 32 * 1024
    this.replicas = new ReplicaWorld({
      ...options,
      settings,
      checksRaft: false,
      services: (host) =>
        Context.make(MakeBackup, backupTo({ bucket: this.bucket.client(host), scratch, leastChainBytes }))
    })
    this.replicas.network.resolve = (id) =>
      Effect.sync(() =>
        this.replicas.all.filter((node) => this.hidden.has(node.id) === this.hidden.has(id)).map((node) => node.address)
      )
    this.bucket = new SimBucket(this.replicas.world)
    this.bucket.onChange.push((change) => this.checkRecord(change))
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
    return Array.from({ length: count }, () => {
      const node = replicas.create(undefined, own)
      const { onEnd } = node
      node.onEnd = () => {
        const reason = node.failure === null ? "" : Cause.pretty(node.failure)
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

  private checkRecord({ bytes, client, key, kind }: BucketChange): void {
    const record = key.startsWith(recordsPrefix) ? decodeRecord(bytes) : null
    if (record === null || typeof record === "string") return
    const [{ link }, { tail }] = [record, this]
    const fail = (what: string) => this.replicas.world.violate("I95", `${client} has ${what}: ${key}`)
    if (kind === "remove") return link.number >= (tail?.floor?.record ?? 0) ? fail("pruned a kept record") : undefined
    // A late request may create a number that was pruned.
    if (link.number <= (tail?.number ?? 0)) return
    this.links.push(link)
    if (link.previous !== (tail?.checksum ?? 0)) return fail("forked the chain")
    if (tail === undefined) return
    if (tail.base !== null && link.base === null) return fail("founded an empty store over data")
    if (link.clusterId !== tail.clusterId) return link.term === 0 ? undefined : fail("written to another's chain")
    // The same voters give the same id. They can found again only if none of them has entered the dead cluster.
    const isFoundedAgain = tail.term === 0 && link.term === 0 && link.reached > tail.reached &&
      this.replicas.all.every(({ disk }) => disk.identity?.clusterId !== link.clusterId)
    if (tail.standing === "dead" && !isFoundedAgain) fail("continued a dead cluster")
    else if (link.term !== 0 && link.last.index < tail.last.index) fail("taken entries back")
  }
}

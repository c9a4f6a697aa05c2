/**
 * A bucket in a simulated world. A request travels on the world's timers, so it takes effect even if its caller has
 * failed, was interrupted or has crashed meanwhile. Only the reply needs the caller.
 */
import { type Bucket, BucketFailed, type KeyPage } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import type { Prng } from "../world/Prng.ts"
import type { SimHost } from "../world/SimHost.ts"
import type { SimWorld } from "../world/SimWorld.ts"

/** All but the times are probabilities for each request. */
export interface BucketFaults {
  /** The least and the most milliseconds of one way. */
  readonly delayMs: readonly [number, number]
  /** The request or its reply takes up to `lateMs` longer. */
  readonly late: number
  readonly lateMs: number
  /** The call fails, and the request has no effect. */
  readonly lostBefore: number
  /** The call fails, and the request takes effect: at once, or up to `lateMs` later. */
  readonly lostAfter: number
  /** The request arrives twice, up to `lateMs` apart. The caller gets either reply. */
  readonly repeated: number
  /** The share of failed calls that never end. */
  readonly silent: number
}

export const calmBucket: BucketFaults = {
  delayMs: [5, 30],
  late: 0,
  lateMs: 0,
  lostBefore: 0,
  lostAfter: 0,
  repeated: 0,
  silent: 0
}

export const roughBucket: BucketFaults = {
  ...calmBucket,
  late: 0.05,
  lateMs: 20_000,
  lostBefore: 0.05,
  lostAfter: 0.05,
  repeated: 0.05,
  silent: 0.2
}

export interface BucketRequest {
  readonly client: string
  readonly kind: "create" | "read" | "list" | "remove"
  /** For a list, its prefix. */
  readonly key: string
  /** The world's time. */
  readonly sentAt: number
}

/** What happens to one request. Times count from when it was sent. */
export interface RequestFate {
  /** It takes effect at each of these times. */
  readonly arrivalsMs: ReadonlyArray<number>
  readonly end:
    /** The reply to the arrival with this index takes `ms` to return. */
    | { readonly _tag: "Reply"; readonly to: number; readonly ms: number }
    | { readonly _tag: "Failure"; readonly ms: number }
    | { readonly _tag: "Silence" }
}

/** An object was created or removed. */
export interface BucketChange extends BucketRequest {
  readonly kind: "create" | "remove"
  readonly bytes: Uint8Array
}

export interface SimBucketOptions {
  readonly url?: string | undefined
  readonly faults?: BucketFaults | undefined
  /** A page of a list has from one to this many keys (default: 5). */
  readonly pageKeys?: number | undefined
}

const isKey = (key: string): boolean => /^[a-z0-9-]+(\/[a-z0-9-]+)*$/.test(key)
const maxObjectBytes = 64 * 1024 * 1024

export class SimBucket {
  readonly url: string
  /** Tests may read, damage and delete these. */
  readonly objects: Map<string, Uint8Array> = new Map()
  /** The number of calls of each kind. */
  readonly calls: Record<BucketRequest["kind"], number> = { create: 0, read: 0, list: 0, remove: 0 }
  /** Each is called right after each change, outside of all hosts. */
  readonly onChange: Array<(change: BucketChange) => void> = []
  faults: BucketFaults
  /** Decides the fate of single requests, instead of `faults`. */
  script: (request: BucketRequest) => RequestFate | undefined = () => undefined
  /** Cuts off all clients. */
  isAway = false
  /** If set, every request is answered with it, as with wrong credentials. */
  refusal: BucketFailed | null = null
  /** True for a server that overwrites, against the first law. */
  ignoresConditions = false
  /** False for a server that does not tell its time. */
  tellsTime = true
  private readonly world: SimWorld
  private readonly random: Prng
  /** If true, a list is never cut into pages, so that the number of requests depends on no chance. */
  hasWholePages = false
  private readonly pageKeys: number
  private readonly createdAt = new Map<string, number>()
  private readonly cutOff = new Set<string>()

  constructor(world: SimWorld, options: SimBucketOptions = {}) {
    this.world = world
    this.random = world.random.fork("bucket")
    this.url = options.url ?? "s3://simulated/kv"
    this.faults = options.faults ?? calmBucket
    this.pageKeys = options.pageKeys ?? 5
  }

  /** The client's new requests and all its replies are lost. Requests that are under way still arrive. */
  cut(client: string): void {
    this.cutOff.add(client)
  }

  /** Ends the cut of one client, or all cuts and `isAway`. */
  heal(client?: string): void {
    if (client !== undefined) return void this.cutOff.delete(client)
    this.cutOff.clear()
    this.isAway = false
  }

  /** The keys that exist now, in order. */
  keys(prefix = ""): Array<string> {
    return [...this.objects.keys()].filter((key) => key.startsWith(prefix)).sort()
  }

  /** The port for fibers of this host. A restarted node needs a new one, and stays cut off under the same name. */
  client(host: SimHost, client: string = host.label): Bucket {
    const call = <A>(kind: BucketRequest["kind"], key: string, serve: (request: BucketRequest) => A) =>
      Effect.suspend(() => {
        if (kind !== "list" && !isKey(key)) return Effect.die(new Error(`"${key}" is not a key of a bucket`))
        const request: BucketRequest = { client, kind, key, sentAt: this.world.now }
        return this.send(host, request, () => serve(request))
      })
    return {
      url: this.url,
      commandPrefix: "AWS_REGION=here ",
      create: (key, bytes) =>
        Effect.suspend(() => {
          if (bytes.length > maxObjectBytes) return Effect.die(new Error(`${key} has more than 64 MiB`))
          const copy = new Uint8Array(bytes)
          return call("create", key, (request) => this.create(request, copy))
        }),
      read: (key) => call("read", key, () => this.objects.get(key)?.slice() ?? null),
      age: (key) =>
        call(
          "read",
          key,
          () => this.objects.has(key) ? this.world.now - (this.createdAt.get(key) ?? this.world.now) : null
        ),
      list: (prefix, after = "") => call("list", prefix, () => this.page(prefix, after)),
      remove: (key) => call("remove", key, (request) => this.remove(request)),
      now: () => call("list", "time", () => this.tellsTime ? this.world.root.clock.currentTimeMillisUnsafe() : null)
    }
  }

  private create(request: BucketRequest, bytes: Uint8Array): boolean {
    if (this.objects.has(request.key) && !this.ignoresConditions) return false
    this.objects.set(request.key, bytes.slice())
    this.createdAt.set(request.key, this.world.now)
    this.changed({ ...request, kind: "create", bytes })
    return true
  }

  private remove(request: BucketRequest): void {
    const bytes = this.objects.get(request.key)
    if (bytes === undefined) return
    this.objects.delete(request.key)
    this.changed({ ...request, kind: "remove", bytes })
  }

  private page(prefix: string, after: string): KeyPage {
    const all = this.keys(prefix).filter((key) => key > after)
    if (this.hasWholePages) return { keys: all, more: false }
    const size = this.random.int(1, this.pageKeys)
    // A full page may promise more although nothing follows.
    return { keys: all.slice(0, size), more: all.length > size || (all.length === size && this.random.chance(0.5)) }
  }

  private changed(change: BucketChange): void {
    this.world.timeline.record(this.world.now, change.client, `bucket: ${change.kind} ${change.key}`)
    for (const listener of this.onChange) listener(change)
  }

  private isCut(client: string): boolean {
    return this.isAway || this.cutOff.has(client)
  }

  private send<A>(host: SimHost, request: BucketRequest, serve: () => A): Effect.Effect<A, BucketFailed> {
    return Effect.callback<A, BucketFailed>((resume) => {
      if (host.isDead) return
      this.calls[request.kind]++
      const { arrivalsMs, end } = this.isCut(request.client) ? this.lose([]) : this.script(request) ?? this.draw()
      const fail = (): void => {
        const message = `${this.url} did not answer a request to ${request.kind} ${request.key}`
        host.arrive(() => resume(Effect.fail(new BucketFailed({ message, isTransient: true }))))
      }
      if (end._tag === "Failure") this.world.after(end.ms, fail)
      arrivalsMs.forEach((ms, index) =>
        this.world.after(ms, () => {
          const reply = this.refusal === null ? Effect.succeed(serve()) : Effect.fail(this.refusal)
          if (end._tag !== "Reply" || end.to !== index) return
          this.world.after(end.ms, () => this.isCut(request.client) ? fail() : host.arrive(() => resume(reply)))
        })
      )
    })
  }

  private delay(): number {
    return this.random.between(...this.faults.delayMs)
  }

  /** Short delays are the most likely: a tenth of these is below a thousandth of `lateMs`. */
  private lateness(): number {
    return this.faults.lateMs * this.random.next() ** 3
  }

  private lose(arrivalsMs: ReadonlyArray<number>): RequestFate {
    const isSilent = this.random.chance(this.faults.silent)
    return { arrivalsMs, end: isSilent ? { _tag: "Silence" } : { _tag: "Failure", ms: this.delay() + this.delay() } }
  }

  private draw(): RequestFate {
    const { faults, random } = this
    if (random.chance(faults.lostBefore)) return this.lose([])
    const way = (late: number): number => this.delay() + (random.chance(late) ? this.lateness() : 0)
    const isLost = random.chance(faults.lostAfter)
    const first = way(isLost ? 0.5 : faults.late / 2)
    const arrivalsMs = random.chance(faults.repeated) ? [first, first + way(0.5)] : [first]
    if (isLost) return this.lose(arrivalsMs)
    return { arrivalsMs, end: { _tag: "Reply", to: random.int(0, arrivalsMs.length - 1), ms: way(faults.late / 2) } }
  }
}

/** A chooser whose nodes and time a test moves by hand. */
import type { Attempt, Failure, NodeListener, NodeRole } from "../../src/calls/Link.ts"
import { Chooser } from "../../src/choice/Chooser.ts"
import type { Address, Kind, Probed, Resolve } from "../../src/choice/Job.ts"

export class FakeLink implements Probed {
  readonly url: string
  readonly sendsSeparately: boolean
  readonly listener: NodeListener
  /** The attempts of the test's calls, and those that open sessions. */
  readonly attempts: Array<Attempt> = []
  readonly openings: Array<Attempt> = []
  /** The answer to probes; null if the node is silent. */
  role: NodeRole | null
  /** Set if nothing listens at the address. */
  refusal: Failure | null = null
  wasProbed = false
  isTransferring = false
  isClosed = false
  /** Set if the node belongs to another cluster than the scene's. */
  clusterId: string | undefined
  readonly #scene: Scene

  constructor(scene: Scene, url: string, listener: NodeListener) {
    this.#scene = scene
    this.url = url
    this.sendsSeparately = scene.sendsSeparately
    this.listener = listener
    this.role = scene.roles[url] ?? null
  }

  get keepsOrder(): boolean {
    return !this.sendsSeparately
  }

  probe(): void {
    this.wasProbed = true
    this.#scene.after(1, () => {
      if (this.refusal !== null) this.listener.lost(this.refusal)
      else if (this.role !== null) this.listener.reported(this.role, this.clusterId ?? this.#scene.clusterId)
    })
  }

  close(): void {
    this.isClosed = true
  }
}

/** The end of a call; empty while it is in progress. */
export type Ending = { failure?: Failure | null; result?: unknown; at?: number }

export class Scene {
  readonly chooser: Chooser<FakeLink>
  readonly links: Array<FakeLink> = []
  /** The roles of new links, by address. */
  readonly roles: Record<string, NodeRole | null>
  /** The addresses of the only endpoint, if it is a name. */
  addresses: ReadonlyArray<string>
  readonly credentials = { generation: 0, reloadCredentials: (since: number) => since !== this.credentials.generation }
  /** For new links. */
  sendsSeparately = false
  clusterId = "c1"
  /** The other clusters that the chooser has reported. */
  readonly metClusters = new Set<string>()
  time = 0
  #timers: Array<{ readonly at: number; readonly action: () => void }> = []

  constructor(roles: Scene["roles"], isOneName = false) {
    this.roles = roles
    this.addresses = Object.keys(roles)
    const endpoints: Array<Resolve<FakeLink>> = isOneName
      ? [(done) => done(this.addresses.map((id) => this.#makeAddress(id)))]
      : this.addresses.map((id) => (done) => done([this.#makeAddress(id)]))
    this.chooser = new Chooser(endpoints, this, this.credentials, (link, attempt) => {
      attempt.isSent = true
      link.openings.push(attempt)
    }, { meets: (_, other) => this.metClusters.add(other), moves: () => undefined })
  }

  now(): number {
    return this.time
  }

  after(ms: number, action: () => void): void {
    this.#timers.push({ at: this.time + ms, action })
  }

  run(ms: number): void {
    for (const end = this.time + ms; this.time < end;) {
      this.time++
      const due = this.#timers.filter(({ at }) => at <= this.time)
      this.#timers = this.#timers.filter(({ at }) => at > this.time)
      for (const { action } of due) action()
    }
  }

  get hasTimers(): boolean {
    return this.#timers.length > 0
  }

  /** The first link to this address. */
  link(id: string): FakeLink {
    return this.links.find(({ url }) => url === id)!
  }

  /** The number of attempts at each address. */
  countAttempts(): Record<string, number> {
    const counts: Record<string, number> = {}
    for (const { attempts, url } of this.links) {
      if (attempts.length > 0) counts[url] = (counts[url] ?? 0) + attempts.length
    }
    return counts
  }

  start(kind: Kind | "numbered", { isSent = true, key = "", readsPast = false, timeoutMs = 5000 } = {}): Ending {
    const ending: Ending = {}
    this.chooser.start({
      kind: kind === "numbered" ? "write" : kind,
      needsLeader: true,
      asksAll: false,
      timeoutMs,
      readsPast,
      footprint: key === "" ? undefined : { changed: [key], read: [], ranges: [] },
      send: (link, attempt) => {
        attempt.isSent = isSent
        link.attempts.push(attempt)
      },
      done: (failure, result) => Object.assign(ending, { failure, result, at: this.time })
    }, kind === "numbered" ? kind : undefined)
    return ending
  }

  #makeAddress(id: string): Address<FakeLink> {
    return {
      id,
      isIpv6: id.includes(":"),
      link: (listener) => this.links[this.links.push(new FakeLink(this, id, listener)) - 1]!
    }
  }
}

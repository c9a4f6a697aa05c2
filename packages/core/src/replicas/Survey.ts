/** The discovered addresses, and the latest answer from each. Each is asked on its own, so none delays another. */
import { Duration, Effect, FiberMap, Result, type Scope } from "effect"
import { floorRelease } from "../domain/Features.ts"
import { parseReachable } from "../domain/HostPort.ts"
import type { Address, PublicKey } from "../domain/Identity.ts"
import type { Discovery } from "../ports/Discovery.ts"
import type { Meetings } from "../ports/Transport.ts"
import type { NodeState } from "../raft/roles/NodeState.ts"
import { Crowd } from "./Crowd.ts"
import { type Presence, type Question, type Reply, replyText, requestText } from "./Meeting.ts"
import { readPresence } from "./Presence.ts"

/** The reply of the replica at an address. */
export interface Answer extends Reply {
  readonly address: Address
  readonly publicKey: PublicKey
  /** See `Met`. */
  readonly ownAddress: Address | null
}

/** An address that does not answer, or a name without an address. */
export interface Missing {
  readonly address: string
  readonly reason: string
}

interface Finding {
  /** Milliseconds, monotonic. */
  readonly at: number
  /** The duration of the meeting; 0 if it failed. */
  readonly tookMs: number
  /** Who has replied, even if the reply does not count as an answer. */
  readonly from: Presence | null
  readonly result: Result.Result<Answer, string>
}

interface Resolution {
  readonly at: number
  /** After a failure, those of the last success. */
  readonly addresses: ReadonlyArray<Address>
  readonly failure: string | null
}

export interface SurveyParts {
  readonly node: NodeState
  readonly meetings: Meetings
  readonly discovery: Discovery["Service"] | undefined
  /** Called for each reply, also one that does not count as an answer. */
  readonly met: (from: Presence, address: Address) => void
  /** Called after each new answer, failure or change of the addresses. */
  readonly changed: (answer: Answer | null) => void
}

/** Replicas get ready only after they have met, and a Service lists only ready pods by default. */
export const unreadyHint = "; in Kubernetes, its Service needs publishNotReadyAddresses: true"

const pending = "no answer yet"

/** The reason for an address whose replica is alive, and may have data. */
export const unreadableReply: string = `its reply cannot be read; it may run a version before ${floorRelease}, ` +
  "or a much newer one"

/** The time limit of a meeting or a lookup, in milliseconds. A connection needs several round trips. */
export const meetingMs = (node: NodeState): number => Math.max(5000, 3 * node.parts.electionTimeout)

export class Survey {
  private readonly parts: SurveyParts
  private readonly running: FiberMap.FiberMap<string>
  private readonly crowd: Crowd
  private readonly names = new Map<string, Resolution>()
  private readonly findings = new Map<Address, Finding>()
  /** The addresses that discovery did not give, with the time until which they count. */
  private readonly others = new Map<Address, number>()

  private constructor(parts: SurveyParts, running: FiberMap.FiberMap<string>) {
    this.parts = parts
    this.running = running
    this.crowd = new Crowd(parts.node)
  }

  static make(parts: SurveyParts): Effect.Effect<Survey, never, Scope.Scope> {
    return Effect.map(FiberMap.make<string>(), (running) => new Survey(parts, running))
  }

  private get peers(): ReadonlyArray<string> {
    return this.parts.node.replica?.peers ?? []
  }

  get addresses(): ReadonlyArray<Address> {
    return [...new Set([...[...this.names.values()].flatMap(({ addresses }) => addresses), ...this.others.keys()])]
  }

  get answers(): ReadonlyArray<Answer> {
    return this.addresses.flatMap((address) => {
      const result = this.findings.get(address)?.result
      return result !== undefined && Result.isSuccess(result) ? [result.success] : []
    })
  }

  /** All replicas that have replied, including those with a copy of this one's key. */
  get present(): ReadonlyArray<Pick<Answer, "address" | "from">> {
    return [...this.findings].flatMap(([address, { from }]) => from === null ? [] : [{ address, from }])
  }

  /** The duration of the slowest meeting that gave one of the answers, in milliseconds. */
  get slowestMs(): number {
    return Math.max(0, ...[...this.findings.values()].map(({ tookMs }) => tookMs))
  }

  /** True if each name and each address has had a result, even a failure. */
  get hasTriedAll(): boolean {
    return this.peers.every((name) => this.names.has(name)) && this.addresses.every((one) => this.findings.has(one))
  }

  /** The names and addresses that have failed. With `untried`, also those that have had no result yet. */
  missing(untried: boolean): ReadonlyArray<Missing> {
    const names = this.peers.map((address) => ({ address, reason: this.names.get(address)?.failure }))
    const addresses = this.addresses.map((address) => {
      const result = this.findings.get(address)?.result
      return { address, reason: result && (Result.isFailure(result) ? result.failure : null) }
    })
    return [...names, ...addresses].flatMap(({ address, reason }) =>
      reason === null || (reason === undefined && !untried) ? [] : [{ address, reason: reason ?? pending }]
    )
  }

  /** True if the peers give this address now. */
  isDiscovered(address: Address): boolean {
    return [...this.names.values()].some(({ addresses }) => addresses.includes(address))
  }

  isAsking(address: Address): boolean {
    return FiberMap.hasUnsafe(this.running, address)
  }

  /** Treats an address as discovered for this long. */
  include(address: Address, forMs: number): void {
    this.others.set(address, this.parts.node.parts.clock() + forMs)
  }

  /** Drops the answer from an address, so that it is asked again. */
  outdate(address: Address): void {
    this.findings.delete(address)
  }

  /** Has all names looked up again. Their addresses count until then. */
  outdateNames(): void {
    for (const [name, found] of this.names) this.names.set(name, { ...found, at: Number.NEGATIVE_INFINITY })
  }

  /** Starts the lookups that are older than `lookUpMs`, and asks the addresses whose last result is too old. */
  readonly refresh = Effect.fnUntraced({ self: this }, function*(
    this: Survey,
    lookUpMs: number,
    maxAgeMs: (answer: Answer | null) => number
  ): Effect.fn.Return<void> {
    const now = this.parts.node.parts.clock()
    for (const [address, until] of this.others) if (until <= now) this.others.delete(address)
    const { addresses, findings, running } = this
    for (const address of findings.keys()) if (!addresses.includes(address)) findings.delete(address)
    for (const name of this.peers) {
      if (now - (this.names.get(name)?.at ?? Number.NEGATIVE_INFINITY) < lookUpMs) continue
      yield* FiberMap.run(running, `name ${name}`, this.lookUp(name), { onlyIfMissing: true })
    }
    const due = addresses.filter((address) => {
      const found = findings.get(address)
      // Slow meetings are a sign of busy processors, which more meetings would slow down further.
      const restMs = found === undefined ? 0 : Math.max(3 * found.tookMs, maxAgeMs(Result.getOrNull(found.result)))
      return !this.isAsking(address) && (found === undefined || now - found.at >= restMs)
    })
    for (const address of this.crowd.choose(this, due)) {
      yield* FiberMap.run(running, address, Effect.ignore(this.ask(address, { _tag: "Greet" })), {
        onlyIfMissing: true
      })
    }
  })

  /** Meets the replica at an address, and notes the result. */
  ask(address: Address, question: Question): Effect.Effect<Answer, string> {
    const { changed, meetings, met, node } = this.parts
    let began = 0
    let from: Presence | null = null
    const meet = Effect.suspend(() => {
      began = node.parts.clock()
      return meetings.meet(address, requestText.encode({ from: readPresence(node), question }), meetingMs(node))
    })
    return meet.pipe(
      Effect.flatMap(({ ownAddress, publicKey, reply: text }) => {
        const reply = replyText.decode(text)
        if (reply === null) return Effect.fail(unreadableReply)
        from = reply.from
        met(from, address)
        return publicKey === node.parts.publicKey && reply.from.run !== node.session.run
          ? Effect.fail("it has a copy of this replica's key: each replica needs a data directory of its own")
          : Effect.succeed({ ...reply, address, publicKey, ownAddress })
      }),
      Effect.result,
      Effect.flatMap((result) => {
        const at = node.parts.clock()
        this.findings.set(address, { at, tookMs: Result.isSuccess(result) ? at - began : 0, from, result })
        changed(Result.getOrNull(result))
        return Effect.fromResult(result)
      })
    )
  }

  private lookUp(name: string): Effect.Effect<void> {
    const { changed, discovery, meetings, node } = this.parts
    const found = discovery === undefined
      ? meetings.resolve(name)
      : Effect.mapError(Effect.suspend(() => discovery.resolve(name)), ({ message }) => message)
    return found.pipe(
      Effect.catchDefect((defect) => Effect.fail(`discovery failed: ${String(defect)}`)),
      Effect.flatMap(checkAddresses),
      Effect.timeoutOrElse({
        duration: Duration.millis(5 * meetingMs(node)),
        orElse: () => Effect.fail("the lookup of the name did not end")
      }),
      Effect.result,
      Effect.map((result) => {
        const addresses = Result.getOrElse(result, () => this.names.get(name)?.addresses ?? [])
        const failure = Result.isFailure(result) ? result.failure : null
        this.names.set(name, { at: node.parts.clock(), addresses, failure })
        changed(null)
      })
    )
  }
}

const checkAddresses = (addresses: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<Address>, string> => {
  if (addresses.length === 0) return Effect.fail(`the name has no address${unreadyHint}`)
  const wrong = addresses.find((address) => parseReachable(address) === undefined)
  return wrong === undefined
    ? Effect.succeed(addresses as ReadonlyArray<Address>)
    : Effect.fail(`discovery gave ${JSON.stringify(wrong)}, which is not HOST:PORT`)
}

/** The moments in a service's work at which a fault can strike, and the faults that wait for one. */
import type { PeerMessage } from "@distkv/core"
import { commandKind, entryAt } from "@distkv/core/internal/simulator"
import { Effect } from "effect"
import type { Moment } from "../explore/Contract.ts"
import type { SimCluster } from "../world/SimCluster.ts"
import type { SimHost } from "../world/SimHost.ts"

/** What the search should know about a moment beyond its name and its subject. */
export interface Traits {
  /** True after a write that has changed nothing, such as a delete that found no key. */
  readonly isVoid?: boolean
  /** Default: true for the store's writes. */
  readonly isWrite?: boolean
  /** What tells its place from others with the same moment. Default: the subject without its ids. */
  readonly pattern?: string
}

export interface PassedMoment extends Traits {
  readonly at: number
  readonly node: string
  readonly when: Moment
  /** The key, lock or queue. */
  readonly subject: string
}

export interface Trigger {
  readonly when: Moment
  /** Undefined for any node. */
  readonly node: string | undefined
  /** It strikes when this has been counted down to 0. */
  left: number
  readonly strike: (node: string) => void
}

/** The delay of all links while faults are aimed. */
export const linkMs = 1
/** After this time, a message has reached another node, and no answer can be back. */
const arrivalMs = 1.5 * linkMs

/** True for a moment of a Redis command, whose name is in capitals. */
export const isOfCommand = (when: string): boolean => /^(before|during|after) [A-Z][A-Z_]*$/.test(when)

/** A node sends these by itself, for example a request for a session before its first write. */
const ownKinds: ReadonlySet<number> = new Set(
  ([
    "NoOp",
    "OpenSession",
    "OpenOwnedSession",
    "GrantLease",
    "EndLease",
    "AdvanceClock",
    "MarkLeases",
    "AdvanceIndex"
  ] as const).map((
    name
  ) => commandKind[name])
)

const carriesWrite = (message: PeerMessage): boolean =>
  message._tag === "ForwardRequest"
    ? !ownKinds.has(entryAt(message.record).kind)
    : message._tag === "AppendRequest" && message.entries.some(({ kind }) => !ownKinds.has(kind))

export class Moments<App = never> {
  readonly passed: Array<PassedMoment> = []
  readonly triggers: Set<Trigger> = new Set()
  readonly #cluster: SimCluster<App>
  /** The triggers that wait until a write leaves this node. */
  readonly #sending = new Map<Trigger, string>()

  constructor(cluster: SimCluster<App>) {
    this.#cluster = cluster
  }

  /** Takes over the network, so that a fault can strike when a write has arrived, and its answer has not. */
  beginAiming(): void {
    const { network, world } = this.#cluster
    Object.assign(network.faults, { minDelayMs: linkMs, meanDelayMs: 0 })
    network.filter = ({ from, message }) => {
      if (this.#sending.size > 0 && carriesWrite(message)) {
        for (const [trigger, node] of this.#sending) {
          if (node === from && this.#sending.delete(trigger)) world.after(arrivalMs, () => trigger.strike(node))
        }
      }
      return "deliver"
    }
  }

  /** Drops the faults whose moment has not come. */
  disarm(): void {
    this.triggers.clear()
    this.#sending.clear()
  }

  /** Returns true if a fault strikes as soon as the current task has ended. */
  note({ label: node, world }: SimHost, when: Moment, subject: string, traits?: Traits): boolean {
    this.passed.push({ at: world.now, node, when, subject, ...traits })
    let strikes = false
    for (const trigger of this.triggers) {
      if (trigger.when !== when || (trigger.node ?? node) !== node || --trigger.left > 0) continue
      this.triggers.delete(trigger)
      if (!when.startsWith("during")) {
        strikes = true
        world.after(0, () => trigger.strike(node))
      } else if (isOfCommand(when)) world.after(arrivalMs, () => trigger.strike(node))
      else this.#sending.set(trigger, node)
    }
    return strikes
  }

  /** Like `note`, and waits for the fault. After a freeze, the fiber goes on before the node has noticed anything. */
  pass(host: SimHost, when: Moment, subject: string, traits?: Traits): Effect.Effect<void> {
    const { world } = host
    return Effect.suspend(() =>
      this.note(host, when, subject, traits)
        ? Effect.callback<void>((resume) => void world.after(0, () => world.schedule(host, () => resume(Effect.void))))
        : Effect.void
    )
  }
}

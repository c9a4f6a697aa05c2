/** The owner's ends of the channels. It reads receipts and rosters, and collects the other packets for the runner. */
import { Latch } from "effect"
import type { Input } from "../execution/Inbox.ts"
import type { Answers, Runner } from "../execution/Runner.ts"
import type { Channel, UseChannel } from "../forwarding/Channels.ts"
import { announced, type Roster, type ToReplica, type Welcome } from "../forwarding/Messages.ts"
import { decodePacket, encodePacket, isReceipt, isRoster } from "../forwarding/Packets.ts"
import { Receipts } from "./Receipts.ts"

interface Replica {
  readonly channel: Channel
  /** `promised` follows a seamless `Welcome`, and `joined` the replica's first packet. */
  phase: "new" | "welcomed" | "promised" | "joined"
  readonly receipts: Receipts
  inputAt: number
  /** That of its previous owner. */
  roster?: Roster
}

export type OwnerFacts = Pick<Welcome, "clusterId" | "isGathering">

export class ServedReplicas {
  readonly inputs: Array<Input> = []
  /** It rises whenever `joined` may have changed. */
  changes = 0
  /** Opens when a packet arrives, or a channel opens or closes. */
  readonly hasNews: Latch.Latch = Latch.makeUnsafe(false)
  readonly #now: () => number
  readonly #replicas = new Map<number, Replica>()
  readonly #onChange: () => void
  /** The sender is null if a channel has closed. */
  readonly #onInput: (sender: string | null) => void
  #lastNumber = 0

  constructor(now: () => number, onChange: () => void, onInput: (sender: string | null) => void = onChange) {
    this.#now = now
    this.#onInput = onInput
    this.#onChange = onChange
  }

  get size(): number {
    return this.#replicas.size
  }

  /** The members that have a channel. */
  get peers(): ReadonlyArray<string> {
    return Array.from(this.#replicas.values(), ({ channel }) => channel.peer)
  }

  get rosters(): Array<Roster> {
    return [...this.#replicas.values()].flatMap(({ roster }) => roster ?? [])
  }

  /** The members whose clients are known. */
  get joined(): ReadonlyArray<string> {
    return [...this.#replicas.values()].filter(({ phase }) => phase === "joined").map(({ channel }) => channel.peer)
  }

  readonly accept: UseChannel = (channel) => {
    // A replica may notice the loss of its earlier channel first.
    this.#close((earlier) => earlier.channel.peer === channel.peer)
    const number = ++this.#lastNumber
    const replica: Replica = { channel, phase: "new", receipts: new Receipts(), inputAt: -Infinity }
    const take = (packet: Uint8Array | null): void => {
      if (packet === null) this.#replicas.delete(number)
      if (packet === null || replica.phase !== "joined") this.changes++
      replica.phase = "joined"
      replica.inputAt = this.#now()
      this.inputs.push([number, packet])
      this.#onInput(packet === null ? null : channel.peer)
    }
    const receive = (packet: Uint8Array | null): void => {
      if (packet !== null && isReceipt(packet)) replica.receipts.take(this.#now())
      else if (packet !== null && isRoster(packet)) replica.roster = decodePacket(packet)[0] as Roster
      else take(packet)
      this.hasNews.openUnsafe()
    }
    this.#replicas.set(number, replica)
    this.#onChange()
    this.hasNews.openUnsafe()
    return { receive, closed: () => receive(null) }
  }

  /** Welcomes the new replicas. Those in `awaited` are promised that no command runs before they have joined. */
  welcome(facts: OwnerFacts, awaited: ReadonlyArray<string> = []): void {
    for (const replica of this.#replicas.values()) {
      if (replica.phase !== "new") continue
      const isSeamless = awaited.includes(replica.channel.peer)
      replica.phase = isSeamless ? "promised" : "welcomed"
      replica.channel.send(encodePacket([{ _tag: "Welcome", isSeamless, ...announced.welcome, ...facts }]))
    }
  }

  /** Closes the channels for which that promise cannot be kept. */
  closeLate(): void {
    this.#close(({ phase }) => phase === "promised")
  }

  /** Undefined if the channel has closed. */
  peerOf(number: number): string | undefined {
    return this.#replicas.get(number)?.channel.peer
  }

  /** Undefined if the channel has closed. */
  receiptsOf(number: number): Receipts | undefined {
    return this.#replicas.get(number)?.receipts
  }

  /** Whether a packet of another channel waits for the runner, or has arrived `since` that time. */
  hasOtherInput(number: number, since: number): boolean {
    return this.inputs.some(([other]) => other !== number) ||
      [...this.#replicas].some(([other, { inputAt }]) => other !== number && inputAt >= since)
  }

  send({ packets }: Pick<Answers, "packets">): void {
    for (const { 0: number, 1: packet } of packets) this.#replicas.get(number)?.channel.send(packet)
  }

  /** Sends a message to those of the members that have been welcomed. */
  tell(members: ReadonlyArray<string>, message: ToReplica): void {
    for (const { channel, phase } of this.#replicas.values()) {
      if (phase !== "new" && members.includes(channel.peer)) channel.send(encodePacket([message]))
    }
  }

  /** Each replica then closes its channel. */
  sayGoodbye(states: ReturnType<Runner["dismiss"]>): void {
    for (const [number, { channel }] of this.#replicas) {
      channel.send(encodePacket([{ _tag: "Goodbye", states: states.get(number) ?? [] }]))
    }
  }

  closeAll(): void {
    this.#close(() => true)
  }

  #close(matches: (replica: Replica) => boolean): void {
    for (const replica of this.#replicas.values()) if (matches(replica)) replica.channel.close()
  }
}

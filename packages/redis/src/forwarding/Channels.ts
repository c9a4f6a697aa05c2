/**
 * Channels from a replica to the owner, over the lanes between members. A channel carries packets of any size, whole
 * and in order, until either side closes it or its lane is lost.
 *
 * A frame of a lane has its kind (u8), the number of its channel (i32), and a part of a packet. Each side numbers the
 * channels that it opens from 1, and knows those of the other side by their negated numbers. A `notice` belongs
 * to no channel, and has its value in the place of that number. Nor does a `letter`, which has the number 0 and a whole
 * packet.
 */
import type { LaneReceiver, TakeLane } from "@distkv/core/internal"
import { joinBytes } from "../protocol/joinBytes.ts"
import { release } from "../protocol/LargeBuffers.ts"

export interface Channel {
  readonly peer: string
  /** True if the peer is this node. */
  readonly isLoopback: boolean
  /** Uses the packet up. Does nothing once the channel is closed. */
  readonly send: (packet: Uint8Array) => void
  readonly close: () => void
}

/** Gets a channel before its first packet. `closed` is called once, whichever side closes. */
export type UseChannel = (channel: Channel) => LaneReceiver

/** Gets all letters, and ignores those that are meant for others. */
type LetterReader = (peer: string, letter: Uint8Array) => void

const Kind = { open: 1, part: 2, lastPart: 3, close: 4, notice: 5, letter: 6 } as const
const headerBytes = 5
const partBytes = 256 * 1024

class Lane implements LaneReceiver {
  readonly peer: string
  /** The last notice of the peer. */
  notice = 0
  /** Both ends of its channels are in this object, so packets are passed on as they are. */
  isLoopback = false
  #ownNotice = 0
  readonly #send: (frame: Uint8Array) => void
  readonly #channels: Channels
  readonly #open = new Map<number, { readonly receiver: LaneReceiver; parts: Array<Uint8Array> }>()
  #lastNumber = 0

  constructor(peer: string, send: (frame: Uint8Array) => void, channels: Channels) {
    this.peer = peer
    this.#send = send
    this.#channels = channels
  }

  dial(use: UseChannel): void {
    this.#add(++this.#lastNumber, use)
    this.#write(Kind.open, this.#lastNumber)
  }

  announce(notice: number): void {
    if (notice !== this.#ownNotice) this.#write(Kind.notice, this.#ownNotice = notice)
  }

  sendLetter(letter: Uint8Array): void {
    this.#write(Kind.letter, 0, letter)
  }

  receive(frame: Uint8Array): void {
    if (frame.length < headerBytes) return
    const kind = frame[0]
    const number = 0 - (frame[1]! << 24 | frame[2]! << 16 | frame[3]! << 8 | frame[4]!)
    if (kind === Kind.notice) return void (this.notice = 0 - number)
    if (kind === Kind.letter) return this.#channels.takeLetter(this.peer, frame.subarray(headerBytes))
    const open = this.#open.get(number)
    if (open === undefined) {
      if (kind !== Kind.open) return
      const { accept } = this.#channels
      return accept === null ? this.#write(Kind.close, number) : this.#add(number, accept)
    }
    if (kind !== Kind.part && kind !== Kind.lastPart) return this.#remove(number)
    const { parts } = open
    parts.push(frame.subarray(headerBytes))
    if (kind === Kind.part) return
    open.parts = []
    open.receiver.receive(joinBytes(parts))
  }

  closed(): void {
    for (const number of this.#open.keys()) this.#remove(number)
  }

  #add(number: number, use: UseChannel): void {
    const send = (packet: Uint8Array): void => {
      if (this.isLoopback && this.#open.has(number)) return this.#open.get(-number)?.receiver.receive(packet)
      for (let at = 0; at < packet.length && this.#open.has(number); at += partBytes) {
        const end = at + partBytes
        this.#write(
          end < packet.length ? Kind.part : Kind.lastPart,
          number,
          packet.length > partBytes ? packet.subarray(at, end) : packet
        )
      }
      release(packet)
    }
    const close = (): void => {
      if (!this.#open.has(number)) return
      this.#remove(number)
      this.#write(Kind.close, number)
    }
    this.#open.set(number, { receiver: use({ peer: this.peer, isLoopback: this.isLoopback, send, close }), parts: [] })
  }

  #remove(number: number): void {
    const open = this.#open.get(number)
    this.#open.delete(number)
    open?.receiver.closed()
  }

  #write(kind: number, number: number, part?: Uint8Array): void {
    const frame = Buffer.allocUnsafe(headerBytes + (part?.length ?? 0))
    frame[0] = kind
    frame.writeInt32BE(number, 1)
    if (part !== undefined) frame.set(part, headerBytes)
    this.#send(frame)
  }
}

export class Channels {
  /** Takes the channels that replicas open, but must not send during the call. While it is null, they are refused. */
  accept: UseChannel | null = null
  readonly #letterReaders: Array<LetterReader> = []
  readonly #lanes = new Set<Lane>()

  /** Provide this to the transport as `MemberLanes`. */
  readonly takeLane: TakeLane = (peer, send) => {
    const lane = new Lane(peer, send, this)
    this.#lanes.add(lane)
    return {
      receive: (frame) => lane.receive(frame),
      closed: () => {
        this.#lanes.delete(lane)
        lane.closed()
      }
    }
  }

  /** Lets this node dial itself, so that the owner's own clients take the same path as all others. */
  addLoopback(nodeId: string): void {
    const { receive }: LaneReceiver = this.takeLane(nodeId, (frame) => receive(frame))
    this.#findLane(nodeId)!.isLoopback = true
  }

  /** Tells a number to the connected members that do not know it yet. A new lane begins with 0. */
  announce(notice: number): void {
    for (const lane of this.#lanes) lane.announce(notice)
  }

  /** True if this is the last notice of a connected member. */
  isAnnounced(notice: number): boolean {
    return [...this.#lanes].some((lane) => lane.notice === notice)
  }

  /** The last notice of a member; 0 if there is no lane to it. */
  readNotice(peer: string): number {
    return this.#findLane(peer)?.notice ?? 0
  }

  hasLane(peer: string): boolean {
    return this.#findLane(peer) !== undefined
  }

  /** The members to which there is a lane, including this one. */
  listPeers(): Array<string> {
    return Array.from(this.#lanes, ({ peer }) => peer)
  }

  addLetterReader(reader: LetterReader): void {
    this.#letterReaders.push(reader)
  }

  takeLetter(peer: string, letter: Uint8Array): void {
    for (const read of this.#letterReaders) read(peer, letter)
  }

  /** Sends a small packet outside of any channel. Returns false if there is no lane to that member. */
  sendLetter(peer: string, letter: Uint8Array): boolean {
    const lane = this.#findLane(peer)
    lane?.sendLetter(letter)
    return lane !== undefined
  }

  /** Returns false if there is no lane to that member. */
  dial(peer: string, use: UseChannel): boolean {
    const lane = this.#findLane(peer)
    lane?.dial(use)
    return lane !== undefined
  }

  #findLane(peer: string): Lane | undefined {
    return [...this.#lanes].findLast((lane) => lane.peer === peer)
  }
}

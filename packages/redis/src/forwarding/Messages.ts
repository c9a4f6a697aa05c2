/**
 * The messages between a replica and the owner. The owner begins with `Welcome`, and the replica answers at once with
 * `Hello`. The version in `redis/owner` also stands for this format. `Packets.ts` encodes them.
 */
import type { Bytes } from "../protocol/Bytes.ts"
import { type ClientState, type StateChange, subscriptionKinds } from "../state/ClientState.ts"
import type { MessageId } from "./DeliveredMessages.ts"

/** A replica keeps large texts as buffers, each with memory of its own. Its sockets send them without a copy. */
export type Text = Bytes | Buffer

/** The first message of a replica. All its connections are opened in the same packet. */
export interface Hello {
  readonly _tag: "Hello"
  readonly run: Bytes
  /** True if an owner has told it so. The run must then be in the journal. */
  readonly isRegistered: boolean
  readonly outageTimeoutMs: number
  /** Its memory for the input and output of clients. Above that, it closes those who do not read. */
  readonly clientBytes: number
  /** Its subscribers stay connected, even those that only the stored replies show. */
  readonly keepsSubscribers: boolean
  /** Its `DeliveredMessages`. */
  readonly delivered: ReadonlyArray<MessageId>
  /** Its subscribers are to get the stored messages after this number. */
  readonly position?: number | undefined
  /** It is the owner's own replica, so no packet to it can be lost. */
  readonly isLocal?: boolean | undefined
}

/** The requests of a connection have numbers from 1, and follow this message without them. */
export interface Open {
  readonly _tag: "Open"
  readonly id: number
  readonly state: ClientState
  /** The number of the last request that was answered. */
  readonly answered?: number | undefined
  /** The number of the last request that an earlier owner may have executed. */
  readonly inDoubt?: number | undefined
  /** It has missed messages, and gets no more. */
  readonly hasGap?: boolean | undefined
}

/** The replica has got so many `Output`s on this channel. Those that are early may overtake, and count apart. */
export interface Confirm {
  readonly _tag: "Confirm"
  readonly outputs: number
  readonly earlyOutputs?: number | undefined
}

export type ToOwner<T extends Text = Bytes> =
  | Hello
  | Confirm
  /** The packet has a request that only reads. This comes first in it, where `hasReads` finds it without decoding. */
  | { readonly _tag: "Reads" }
  /**
   * The replica followed the owner in this term of Raft after the requests of this packet had arrived. That also holds
   * for each later packet, until the next such message. Null says nothing.
   */
  | { readonly _tag: "Term"; readonly term: number | null }
  /** The replica's run ends. */
  | { readonly _tag: "Leave" }
  | Open
  | { readonly _tag: "Request"; readonly id: number; readonly texts: ReadonlyArray<T> }
  /** The client has read this much more of its output. */
  | { readonly _tag: "Read"; readonly id: number; readonly bytes: number }
  /**
   * The client sends no more. The owner closes it after its last request, or when one blocks. With `hasLeft`, it has
   * given up waiting, and is closed before a blocking pop too.
   */
  | { readonly _tag: "End"; readonly id: number; readonly hasLeft?: boolean | undefined }
  /** The client is gone. */
  | { readonly _tag: "Close"; readonly id: number }
  /** The sender leads the cluster, and is ready to take over. */
  | { readonly _tag: "Resign" }

/** Tells that a packet with `Hold`s has arrived. It has a packet of its own, which the owner's node reads itself. */
export interface Receipt {
  readonly _tag: "Receipt"
}

/**
 * The replies up to a client's last write, which is not committed yet. The replica keeps them until the client's next
 * `Output`, from whichever owner, and passes them on only if that refers to them (`ReplyReference.ts`).
 */
export interface Hold<T extends Text = Bytes> {
  readonly _tag: "Hold"
  readonly id: number
  readonly reference: Bytes
  readonly texts: readonly [T]
}

/** The encoded messages for subscribers, to which the `Output`s of the same packet refer. */
export interface Published<T extends Text = Bytes> {
  readonly _tag: "Published"
  readonly texts: ReadonlyArray<T>
  /** The updates of the replica's `DeliveredMessages`. */
  readonly ids?: ReadonlyArray<MessageId> | undefined
}

/**
 * With this packet, the replica's subscribers have got the stored messages up to this number (`MessageLog.ts`). It is
 * sent from level 6 on.
 */
export interface Position {
  readonly _tag: "Position"
  readonly position: number
  /** False while the journal does not keep the messages for this replica, because the disk is full. */
  readonly isExact: boolean
}

/** So many messages of `Published`, from the index `first` on, belong `at` this offset of an `Output`'s text. */
export type PublishedRange = [at: number, first: number, count: number]

/** It has the client's state if that has changed. */
export interface Output<T extends Text = Bytes> extends StateChange {
  readonly _tag: "Output"
  readonly id: number
  readonly texts: readonly [T]
  readonly published?: ReadonlyArray<PublishedRange> | undefined
  /** The number of requests that the text answers. */
  readonly answered: number
  /** The client is a subscriber that may have missed messages. */
  readonly hasGap?: boolean | undefined
  /** It does not wait for a commit, and so may overtake the output for other clients. */
  readonly isEarly?: true | undefined
  /** The connection is to be closed: after its output, or at once because the client does not read. */
  readonly close?: "afterOutput" | "now" | undefined
}

export interface Welcome {
  readonly _tag: "Welcome"
  /** Nothing was published since the last `Goodbye`, and nothing will be before the answer. */
  readonly isSeamless: boolean
  readonly clusterId?: string | undefined
  /** It has executed nothing yet, and waits for replicas. One that has missed messages all the same gets a `Gap`. */
  readonly isGathering?: boolean | undefined
}

/**
 * The replicas that an owner serves. It sends that to them at each change. A replica gives its last one to an owner
 * that gathers, in a packet of its own before the `Hello`.
 */
export interface Roster {
  readonly _tag: "Roster"
  /** That of the owner's claim. Together with `version`, it tells which roster is the newest. */
  readonly revision: number
  readonly version: number
  readonly members: ReadonlyArray<string>
  /** The store's default for that option. */
  readonly closeSubscribers: boolean
}

/**
 * - `registered`: The owner stores the run's replies from now on.
 * - `postponed`: It serves the run without that, until the disk has room.
 * - `unknown`: The run has been registered, but is not in the journal. Nothing of this channel is executed.
 */
export interface Registration {
  readonly _tag: "Registration"
  readonly outcome: "registered" | "postponed" | "unknown"
}

export type ToReplica<T extends Text = Bytes> =
  | Welcome
  | Registration
  | Roster
  /** The others have gone on without this replica. */
  | { readonly _tag: "Gap" }
  | Published<T>
  | Position
  | Hold<T>
  | Output<T>
  /** The owner has resigned. No unanswered request has had an effect. */
  | { readonly _tag: "Goodbye"; readonly states: ReadonlyArray<readonly [id: number, state: ClientState]> }

/**
 * Further fields that each of these messages carries, and that nothing here reads. Without them, a node of 0.9.0 falls
 * back to forms that this version does not know, and delivers no message of a repeated request.
 */
export const announced = {
  hello: { takesPublished: true, takesBinary: true, holdsReplies: true },
  open: { withoutIds: 0 },
  welcome: { storesReplies: true, givesIds: true, takesBinary: true }
} as const

export const isSubscribed = (state: ClientState): boolean => subscriptionKinds.some((kind) => state[kind] !== undefined)

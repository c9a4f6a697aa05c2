/** What the owner knows of a replica and of each of its clients, beside their state in the engine. */
import type { Hello, Open, Output, Position, PublishedRange } from "../forwarding/Messages.ts"
import type { StoredClient } from "../keyspace/RunTable.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import { type ClientState, subscriptionKinds } from "../state/ClientState.ts"
import { PublishedMessages } from "./PublishedMessages.ts"
import type { UnconfirmedReplies } from "./UnconfirmedReplies.ts"
import { type Unread, UnreadOutput } from "./UnreadOutput.ts"

/** The clients behind one channel. */
export class ServedReplica {
  readonly channel: number
  readonly hello: Hello
  readonly clients: Set<ServedClient> = new Set()
  readonly backlog: UnreadOutput
  readonly published: PublishedMessages
  /** The subscribers that it has brought along, until they have got the messages that they have missed. */
  readonly returned: Set<ServedClient> = new Set()
  #told: Position | undefined

  /** `clientBytes` is the owner's memory for the input and output of clients. */
  constructor(channel: number, hello: Hello, clientBytes: number) {
    this.channel = channel
    this.hello = hello
    this.backlog = new UnreadOutput(clientBytes, hello.clientBytes)
    this.published = new PublishedMessages(hello.delivered)
  }

  /** Returns the message that tells this to the replica, unless it knows. */
  tellPosition(position: number, isExact: boolean): Position | undefined {
    if (this.#told?.position === position && this.#told.isExact === isExact) return undefined
    return this.#told = { _tag: "Position", position, isExact }
  }
}

export class ServedClient {
  readonly id: number
  readonly replica: ServedReplica
  readonly requests: Array<Request> = []
  readonly replies: UnconfirmedReplies
  /** So many of its next requests were answered from the journal. */
  stored = 0
  /** It has missed messages, so it gets no more. */
  hasGap: boolean
  awaitsReply = false
  /** After `ended`, it sends no more. After `left`, it does not wait for replies either. */
  input: "open" | "ended" | "left" = "open"
  readonly unread: Unread = { bytes: 0, sharedBytes: 0, unsentBytes: 0, isSubscriber: false }
  /** A replica that got a message of its last request while it was congested. */
  congested: UnreadOutput | undefined
  /** These four become its next `Output`. */
  text: Bytes = ""
  published: Array<PublishedRange> | undefined
  answered = 0
  close: Output["close"]
  readonly #inDoubt: number

  constructor(replica: ServedReplica, open: Open, replies: UnconfirmedReplies) {
    this.id = open.id
    this.replica = replica
    this.replies = replies
    this.hasGap = open.hasGap ?? false
    this.#inDoubt = open.inDoubt ?? 0
  }

  /** The number of its oldest unanswered request. */
  get requestNumber(): number {
    return this.replies.answered + 1
  }

  /** Whether that request must wait until a replica has taken more of its output. */
  get isHeldBack(): boolean {
    return this.replica.backlog.holdsBack(this.unread) || this.congested?.isCongested === true
  }

  /** Whether a message of that request goes to this replica, which is then told its id. */
  publishesTo({ published }: ServedReplica): boolean {
    const { id, replica: { hello }, requestNumber } = this
    const isRepeated = requestNumber <= this.#inDoubt
    return published.admit([hello.run, id, requestNumber], isRepeated)
  }
}

export const haveSameSubscriptions = (a: ClientState, b: ClientState): boolean =>
  subscriptionKinds.every((kind) => JSON.stringify(a[kind]?.toSorted()) === JSON.stringify(b[kind]?.toSorted()))

/** The state after a client's last stored write, given the one that its replica knows. */
export const resumeState = (state: ClientState, { settings, subscribed }: StoredClient): ClientState => {
  const [database, protocol, name, watching] = settings
  const lists = Object.entries(subscribed ?? {}).map(([kind, names]) => [kind, names.length > 0 ? names : undefined])
  const resumed = { database, protocol: protocol as 2 | 3, name, watching: watching === 1 }
  return { ...state, ...resumed, ...Object.fromEntries(lists), transaction: undefined, blocked: undefined }
}

/**
 * A replica's answers in meetings, and its part as a witness of founding (`Founding.ts`).
 *
 * Invariant: a reply shows a pledge only once it is durable. The promised ballot never falls.
 */
import { compareBallots, type Pledge, type PublicKey } from "../domain/Identity.ts"
import { findMember, foundedClusterId, type Membership } from "../domain/Membership.ts"
import type { LogIndex, Term } from "../domain/Position.ts"
import { stamp } from "../formats/RecordCodec.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { encodeCommand } from "../store/Commands.ts"
import type { Question, Reply, Request } from "./Meeting.ts"
import { readClusterId, readPresence } from "./Presence.ts"

/** Starts the cluster's log on this replica, if it is one of the first members. All write the same entry. */
export const enterFounded = (node: RaftNode, membership: Membership): void => {
  const { id, parts } = node.state
  if (findMember(membership, id)?.incarnation !== parts.incarnation) return
  const founding = stamp(encodeCommand({ _tag: "Configure", membership }), 1 as Term, 1 as LogIndex)
  node.offer({ _tag: "Enter", clusterId: foundedClusterId(membership), founding })
}

/** The pledge after a question; the same object if it does not change. */
const pledgeAfter = (pledge: Pledge, question: Question): Pledge => {
  if (question._tag !== "Prepare" && question._tag !== "Accept") return pledge
  const { ballot } = question
  if (compareBallots(ballot, pledge.promised) < 0) return pledge
  const accepted = question._tag === "Accept" ? { ballot, membership: question.membership } : pledge.accepted
  return { promised: ballot, accepted }
}

/**
 * True if another proposal has been accepted since, as a bucket may demand. Its cluster may need this replica (I149).
 * With the same voters, both have one cluster id, and only the first revision tells them apart.
 */
const isSuperseded = (founded: Membership, pledge: Pledge | null): boolean => {
  const accepted = pledge?.accepted?.membership ?? founded
  return foundedClusterId(accepted) !== foundedClusterId(founded) || accepted.origin !== founded.origin
}

export class Answering {
  private readonly node: RaftNode
  /** Null if this replica founds no cluster. */
  private latest: Pledge | null
  private durable: Pledge | null

  constructor(node: RaftNode) {
    this.node = node
    this.latest = node.state.replica?.mayFound === true ? node.identity.pledge ?? null : null
    this.durable = this.latest
  }

  /** The highest round that this replica has promised. */
  get round(): number {
    return this.latest?.promised.round ?? 0
  }

  /** The proposal that this replica has accepted last. */
  get accepted(): Membership | undefined {
    return this.latest?.accepted?.membership
  }

  answer(publicKey: PublicKey, { from, question }: Request, send: (reply: Reply) => void): void {
    const { node } = this
    const reply = () => send(this.describe(publicKey, from))
    if (readClusterId(node.state) !== null) return reply()
    if (question._tag === "Founded" && !isSuperseded(question.membership, this.latest)) {
      enterFounded(node, question.membership)
    }
    const pledge = this.latest === null ? null : pledgeAfter(this.latest, question)
    if (pledge === null || pledge === this.latest) return reply()
    this.latest = pledge
    node.savePledge(pledge, () => {
      this.durable = pledge
      reply()
    })
  }

  private describe(publicKey: PublicKey, asker: Request["from"]): Reply {
    const { state } = this.node
    const from = readPresence(state)
    const member = findMember(state.membership, asker.id)
    const isAsker = member?.publicKey === publicKey && member.incarnation === asker.incarnation
    return {
      from,
      standing: isAsker ? member.standing : null,
      pledge: from.clusterId === null ? this.durable : null,
      founding: isAsker && state.log.last === 1 && state.log.base.index === 0 ? state.membership : null
    }
  }
}

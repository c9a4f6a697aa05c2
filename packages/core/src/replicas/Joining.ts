/** How a replica enters the cluster of members that it has met: as a new one, or after it was forgotten. */
import { Effect, Result } from "effect"
import type { RaftNode } from "../node/RaftNode.ts"
import { enterFounded } from "./Answering.ts"
import type { Founding } from "./Founding.ts"
import { joinsAsLearner } from "./NonVoter.ts"
import { describeNeededVoters, describeRemedy } from "./Report.ts"
import { type Answer, meetingMs, type Survey } from "./Survey.ts"

/** The member to ask: one that has a leader, in the cluster that has the most of them. */
const chooseMember = (members: ReadonlyArray<Answer>, turn: number): Answer | undefined => {
  const led = members.filter(({ from }) => from.hasLeader)
  const inCluster = ({ from }: Answer) => led.filter((other) => other.from.clusterId === from.clusterId)
  const [largest = []] = led.map(inCluster).sort((a, b) => b.length - a.length)
  return largest[turn % largest.length]
}

export class Joining {
  private readonly node: RaftNode
  private readonly survey: Survey
  private readonly founding: Founding
  private attempts = 0
  /** The time before which no attempt is made (milliseconds, monotonic), and the outcome of the last one. */
  private pause = { until: Number.NEGATIVE_INFINITY, waiting: "" }

  constructor(node: RaftNode, survey: Survey, founding: Founding) {
    this.founding = founding
    this.node = node
    this.survey = survey
  }

  /** Takes the next step with the answers of these members. Returns what this replica waits for. */
  readonly step = Effect.fnUntraced({ self: this }, function*(
    this: Joining,
    members: readonly [Answer, ...ReadonlyArray<Answer>]
  ): Effect.fn.Return<string> {
    const { node } = this
    const { state } = node
    const witness = members.find(({ founding }) => founding !== null) ??
      members.find(({ standing }) => standing === "voter")
    if (state.clusterId === null && witness?.from.clusterId != null) {
      const mayEnter = yield* Effect.result(this.founding.mayEnter(witness.from.clusterId))
      if (Result.isFailure(mayEnter)) return `the backup cannot be read: ${mayEnter.failure}`
      if (!mayEnter.success) return `${witness.from.id} belongs to a cluster that does not hold the backup's bucket`
      // The cluster may need this replica's vote for its first leader.
      if (witness.founding !== null) enterFounded(node, witness.founding)
      else node.offer({ _tag: "Enter", clusterId: witness.from.clusterId, founding: null })
      return `this replica is entering cluster ${witness.from.clusterId}`
    }
    const member = chooseMember(members, this.attempts)
    if (member === undefined) {
      const [{ address, from }] = members
      const present = members.map((one) => one.from).filter(({ clusterId }) => clusterId === from.clusterId)
      const needed = describeNeededVoters(state, present)
      return `${from.id} at ${address} belongs to cluster ${from.clusterId}, which has no leader, so this replica ` +
        `cannot join it yet${needed === null ? `. ${describeRemedy(state)}` : `: ${needed}`}`
    }
    if (member.standing !== null) {
      // Among many replicas, this answer may be old, and another's newer.
      this.attempts++
      return `this replica is a member, but the leader has not reached it at ${state.address}`
    }
    if (state.parts.clock() >= this.pause.until) {
      this.attempts++
      const waiting = yield* this.join(member)
      this.pause = { until: state.parts.clock() + state.parts.electionTimeout, waiting }
    }
    return this.pause.waiting
  })

  private readonly join = Effect.fnUntraced({ self: this }, function*(
    this: Joining,
    { address, from }: Answer
  ): Effect.fn.Return<string> {
    const { offer, state, transport } = this.node
    const { id, introduction, parts: { incarnation, publicKey } } = state
    if (introduction === null) return "this replica has not found its own address: set advertise"
    const learner = joinsAsLearner(state)
    const command = { _tag: "Join", id, incarnation, publicKey, ...introduction, learner } as const
    const called = yield* Effect.result(transport.call(address, command, meetingMs(state)))
    const result = Result.getOrElse(called, (error) => ({ _tag: "Failed", error }) as const)
    if (result._tag === "Admitted") {
      offer({ _tag: "Welcomed", members: result.members ?? [] })
      yield* Effect.logInfo(`admitted to cluster ${result.clusterId} by ${from.id}`)
      return `this replica is a member, but the leader has not reached it at ${state.address}`
    }
    this.survey.outdate(address)
    const reason = result._tag === "Failed" ? result.error.message : "it has no leader"
    const isIdTaken = reason.startsWith(`${id} is already a member`)
    return `${from.id} at ${address} has not admitted this replica: ${reason}` +
      (isIdTaken ? ". Empty this replica's directory, and start it without a node id" : "")
  })
}

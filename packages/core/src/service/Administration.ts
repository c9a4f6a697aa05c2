/** Cluster changes that callers of this node request: joining, membership changes and leadership transfers. */
import { Duration, Effect } from "effect"
import { Schema } from "effect"
import type { AddMember, CallOptions, ChangeOptions, DistKv, JoinOptions } from "../DistKv.ts"
import {
  type ClusterError,
  type DistKvError,
  InvalidRequest,
  MembershipRejected,
  NoLeader,
  OutcomeUnknown
} from "../DistKvError.ts"
import { findUnknownName } from "../domain/calls/Capture.ts"
import { parseReachable } from "../domain/HostPort.ts"
import { type Address, NodeId, refusalText } from "../domain/Identity.ts"
import { findMember, type Member } from "../domain/Membership.ts"
import type { AdminCommand, AdminResult } from "../domain/PeerMessage.ts"
import type { Term } from "../domain/Position.ts"
import { parsePublicKey } from "../domain/PublicKeyText.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { counted } from "../raft/writes/ForwardedRequests.ts"
import { checkFlag, isObject } from "../requests/Checks.ts"
import { deadlineOf } from "../requests/Requests.ts"
import { explained } from "./NotJoined.ts"

/** How often a joining node checks if it has been admitted. */
const pollInterval = Duration.millis(10)

/** The time in which a node that is being added must identify itself, in milliseconds. */
const identifyMs = 2000

const isNodeId = Schema.is(NodeId)

/** Callers without types may pass anything. */
const isAddress = (address: unknown): address is Address =>
  typeof address === "string" && parseReachable(address) !== undefined

const butNot = (given: unknown): string => typeof given === "string" ? `, not ${JSON.stringify(given)}` : ""

const notAnAddress = (address: unknown) =>
  invalid(`an address must be HOST:PORT, such as 127.0.0.1:12000${butNot(address)}`)

const notANodeId = (id: unknown) =>
  invalid(`a node id must have 1 to 64 letters, digits, dots, dashes or underscores${butNot(id)}`)

const memberNames = new Set<string>(
  ["id", "address", "publicKey", "learner"] satisfies ReadonlyArray<keyof AddMember>
)

const invalid = (message: string) => Effect.fail(new InvalidRequest({ message }))

/** Fails once this node has stopped. Its role may have held the request, and would not answer it. */
const failWhenStopped = (node: RaftNode): Effect.Effect<never, ClusterError> =>
  Effect.flatMap(Effect.exit(node.stopped), () =>
    new OutcomeUnknown({
      message: "the node stopped while the change was in progress; list the members to see whether it took effect"
    }))

/** Sends a command to the leader, which may be this node. */
export const ask = (
  node: RaftNode,
  command: AdminCommand,
  timeoutMs: number
): Effect.Effect<AdminResult, ClusterError> => {
  const asked = Effect.callback<AdminResult, ClusterError>((resume) => {
    const refusal = node.refusal() ?? refusedNode(node)
    if (refusal !== null) return resume(Effect.fail(refusal))
    const request = counted(node.state, {
      _tag: "Administer",
      command,
      deadline: node.state.parts.clock() + timeoutMs,
      hops: 0,
      done: (result) =>
        resume(Effect.succeed(
          result._tag === "Failed" ? { ...result, error: explained(node.state, result.error) } : result
        ))
    })
    if (request !== null) node.offer(request)
  })
  return Effect.raceFirst(asked, failWhenStopped(node))
}

const clusterError = (error: DistKvError): ClusterError => {
  switch (error._tag) {
    case "InvalidRequest":
    case "NoLeader":
    case "DeadlineExceeded":
    case "Overloaded":
    case "StorageFailed":
    case "Shutdown":
    case "MembershipRejected":
    case "OutcomeUnknown":
    case "NotFound":
      return error
    default:
      return new OutcomeUnknown({ message: error.message })
  }
}

/** The error if the cluster refuses this node, because no leader would answer it; else null. */
const refusedNode = (node: RaftNode): NoLeader | null => {
  const { refused } = node.state.ownMembership
  return refused === null ? null : new NoLeader({ message: refusalText[refused] })
}

const unexpected = (result: AdminResult): Effect.Effect<never, ClusterError> =>
  result._tag === "Failed"
    ? Effect.fail(clusterError(result.error))
    : Effect.fail(new NoLeader({ message: "the contacted node is not the leader and does not know who is" }))

const addMember = (
  node: RaftNode,
  member: AddMember,
  options: CallOptions | undefined
): Effect.Effect<Member, ClusterError> => {
  const timeout = deadlineOf("call", options)
  if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
  if (!isObject(member)) return invalid("a member must be an object with id, address and publicKey")
  const unknown = findUnknownName(member, memberNames)
  if (unknown !== undefined) return invalid(`unknown field ${JSON.stringify(unknown)} in a member`)
  const { address, id } = member
  const publicKey = typeof member.publicKey === "string" ? parsePublicKey(member.publicKey) : null
  const learner = checkFlag("learner", member.learner)
  if (typeof learner !== "boolean") return Effect.fail(learner)
  if (!isNodeId(id)) return notANodeId(id)
  if (!isAddress(address)) return notAnAddress(address)
  if (publicKey === null) {
    return invalid("a public key must be given as its type and its complete base64 text, as in a .pub file")
  }
  const command: AdminCommand = { _tag: "AddMember", id, address, publicKey, learner }
  const deadline = node.state.parts.clock() + timeout
  return Effect.flatMap(
    Effect.andThen(
      checkIdentity(node, { id, address, publicKey }, Math.min(timeout / 2, identifyMs)),
      Effect.suspend(() => ask(node, command, Math.max(1, deadline - node.state.parts.clock())))
    ),
    (result) => result._tag === "Admitted" ? Effect.succeed({ ...result.member }) : unexpected(result)
  )
}

/**
 * Checks the identity of a node that is being added, because with a wrong id it could never take part. If it does not
 * answer, it is added anyway, since it may be started only later.
 */
const checkIdentity = Effect.fnUntraced(function*(
  { state, transport }: RaftNode,
  { address, id, publicKey }: Pick<Member, "id" | "address" | "publicKey">,
  withinMs: number
): Effect.fn.Return<void, ClusterError> {
  if (transport.identify === undefined || state.clusterId === null) return
  const found = yield* Effect.result(transport.identify(address, publicKey, Math.ceil(withinMs)))
  if (found._tag === "Failure") {
    if (found.failure._tag !== "NoLeader") return yield* found.failure
    return yield* Effect.logWarning(`adding ${id} without having checked its id: ${found.failure.message}`)
  }
  const { clusterId, nodeId } = found.success
  if (nodeId !== id) {
    const reason = `the node at ${address} has the id ${nodeId}, not ${id}; nothing was changed`
    return yield* new MembershipRejected({ reason, final: true })
  }
  if (clusterId === null || clusterId === state.clusterId) return
  const reason = `${id} at ${address} belongs to another cluster, ${clusterId}: to join this one, it must be ` +
    "started with an empty directory"
  return yield* new MembershipRejected({ reason, final: true })
})

/** Removes, promotes or demotes a member. */
const change = <A>(
  node: RaftNode,
  id: string,
  options: ChangeOptions | undefined,
  makeCommand: (id: NodeId, force: boolean) => AdminCommand,
  pickValue: (result: AdminResult) => A | undefined
): Effect.Effect<A, ClusterError> => {
  const timeout = deadlineOf("change", options)
  if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
  const force = checkFlag("force", options?.force)
  if (force instanceof InvalidRequest) return Effect.fail(force)
  if (!isNodeId(id)) return notANodeId(id)
  return Effect.flatMap(ask(node, makeCommand(id, force), timeout), (result) => {
    const value = pickValue(result)
    return value === undefined ? unexpected(result) : Effect.succeed(value)
  })
}

const changedMember = (result: AdminResult): Member | undefined =>
  result._tag === "Changed" ? { ...result.member } : undefined

const removeMember = (
  node: RaftNode,
  id: string,
  options: ChangeOptions | undefined
): Effect.Effect<void, ClusterError> => {
  const makeCommand = (id: NodeId, force: boolean): AdminCommand => ({ _tag: "RemoveMember", id, force })
  return Effect.asVoid(
    change(node, id, options, makeCommand, (result) => result._tag === "Removed" ? result.id : undefined)
  )
}

const promoteMember = (
  node: RaftNode,
  id: string,
  options: ChangeOptions | undefined
): Effect.Effect<Member, ClusterError> => {
  const makeCommand = (id: NodeId, force: boolean): AdminCommand => ({ _tag: "PromoteMember", id, force })
  return change(node, id, options, makeCommand, changedMember)
}

const demoteMember = (
  node: RaftNode,
  id: string,
  options: ChangeOptions | undefined
): Effect.Effect<Member, ClusterError> => {
  const makeCommand = (id: NodeId, force: boolean): AdminCommand => ({ _tag: "DemoteMember", id, force })
  return change(node, id, options, makeCommand, changedMember)
}

const updateAddress = (
  node: RaftNode,
  id: string,
  address: string,
  options: CallOptions | undefined
): Effect.Effect<Member, ClusterError> =>
  isAddress(address)
    ? change(node, id, options, (id) => ({ _tag: "UpdateAddress", id, address }), changedMember)
    : notAnAddress(address)

export const transfer = (
  node: RaftNode,
  to: string | undefined,
  options: CallOptions | undefined
): Effect.Effect<{ readonly leader: NodeId; readonly term: Term }, ClusterError> => {
  const timeout = deadlineOf("call", options)
  if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
  if (to !== undefined && !isNodeId(to)) return notANodeId(to)
  return Effect.flatMap(
    ask(node, { _tag: "Transfer", to: to ?? null }, timeout),
    (result) =>
      result._tag === "Transferred" ? Effect.succeed({ leader: result.leader, term: result.term }) : unexpected(result)
  )
}

/** Asks the member at `address` to admit this node. Waits for the requested standing, at most until the deadline. */
export const join = Effect.fnUntraced(function*(
  node: RaftNode,
  address: string,
  options: JoinOptions | undefined
): Effect.fn.Return<Member, ClusterError> {
  const timeout = deadlineOf("join", options)
  if (timeout instanceof InvalidRequest) return yield* timeout
  if (!isAddress(address)) return yield* notAnAddress(address)
  const refusal = node.refusal()
  if (refusal !== null) return yield* refusal
  const { state } = node
  const { refused } = state.ownMembership
  if (refused !== null) return yield* new MembershipRejected({ reason: refusalText[refused], final: true })
  if (state.ownMembership.isCommittedMember(state.id)) {
    const { members } = state.membership
    const own = findMember(state.membership, state.id)
    // Joining the same cluster again succeeds.
    if (own !== undefined && members.some((member) => member.address === address)) return own
    return yield* new MembershipRejected({ reason: "this node already belongs to a cluster", final: true })
  }
  const { introduction } = state
  if (introduction === null) return yield* new NoLeader({ message: "this replica has not found its own address yet" })
  const deadline = state.parts.clock() + timeout
  const learner = state.replica?.voter === false || checkFlag("learner", options?.learner)
  if (typeof learner !== "boolean") return yield* learner
  const result = yield* node.transport.call(address, {
    _tag: "Join",
    id: state.id,
    incarnation: state.parts.incarnation,
    publicKey: state.parts.publicKey,
    ...introduction,
    learner
  }, Math.ceil(timeout))
  if (result._tag === "Failed" && (result.error._tag === "Shutdown" || result.error._tag === "StorageFailed")) {
    // That member, or its leader, is shutting down. Others may still admit this node.
    return yield* new NoLeader({ message: `the member at ${address} cannot admit this node: ${result.error.message}` })
  }
  if (result._tag !== "Admitted") return yield* unexpected(result)
  node.offer({ _tag: "Welcomed", members: result.members ?? [] })
  // It is a learner now. The leader promotes it once it has caught up and every live voter reaches it.
  while (state.parts.clock() < deadline) {
    const own = findMember(state.membership, state.id)
    if (own !== undefined && (learner || own.standing === "voter")) return own
    yield* node.clock.sleep(pollInterval)
  }
  return findMember(state.membership, state.id) ?? result.member
})

/** The calls that change the membership. */
export const memberCalls = (node: RaftNode): Omit<DistKv["Service"]["members"], "list"> => ({
  add: (member, options) => addMember(node, member, options),
  remove: (id, options) => removeMember(node, id, options),
  promote: (id, options) => promoteMember(node, id, options),
  demote: (id, options) => demoteMember(node, id, options),
  updateAddress: (id, address, options) => updateAddress(node, id, address, options)
})

/** Creates, lists and revokes tokens. A change returns when it holds on all live members. */
import { Duration, Effect, Exit } from "effect"
import type { CallOptions } from "../../DistKv.ts"
import { InvalidRequest, NotFound, type ReadError, type WriteError } from "../../DistKvError.ts"
import type { NodeId } from "../../domain/Identity.ts"
import type { MemberReport } from "../../domain/MemberReport.ts"
import { flawOfRights, type Rights } from "../../domain/Rights.ts"
import { isSeal, isToken, isTokenName, maxTokens, seal, type Token, tokenNameRule } from "../../domain/Token.ts"
import type { RaftNode } from "../../node/RaftNode.ts"
import { refusedOutcome } from "../../requests/Answers.ts"
import { type Checked, invalid } from "../../requests/Checks.ts"
import { deadlineOf, demandOf } from "../../requests/Requests.ts"
import type { Calls } from "../Calls.ts"
import { awaitFloor } from "../FloorWait.ts"
import { LeaderReports } from "../LeaderReports.ts"
import type { ToResult } from "../Writes.ts"

interface TokenChange {
  /** The members that may not have the change yet, because they are down, cut off or too slow. */
  readonly unconfirmed: ReadonlyArray<NodeId>
}

export interface TokenCalls {
  readonly create: (
    token: Omit<Token, "prefixes"> & Rights,
    options?: CallOptions
  ) => Effect.Effect<TokenChange, WriteError>
  readonly revoke: (name: string, options?: CallOptions) => Effect.Effect<TokenChange, WriteError | NotFound>
  readonly list: (options?: CallOptions) => Effect.Effect<ReadonlyArray<Token>, ReadError>
}

const pollInterval = Duration.millis(10)

/** Waits until all live members have logged this node's applied entries. From then on `KnownTokens` enforces them. */
const awaitReplication = Effect.fnUntraced(function*(node: RaftNode, deadline: number): Effect.fn.Return<TokenChange> {
  const { machine: { applied }, membership, parts: { clock, electionTimeout } } = node.state
  const reports = new LeaderReports(node)
  const missing = new Set(membership.members.map(({ id }) => id))
  const isLive = ({ healthy, lastContactMs }: MemberReport): boolean =>
    healthy !== false || (lastContactMs !== null && lastContactMs < 2 * electionTimeout)
  while (missing.size > 0 && clock() < deadline && node.refusal() === null) {
    const report = yield* reports.latest
    if (report !== null && report.commit >= applied) {
      for (const { id, match } of report.members) if (match >= applied) missing.delete(id)
      if (!report.members.some((member) => missing.has(member.id) && isLive(member))) break
    }
    yield* node.clock.sleep(pollInterval)
  }
  return { unconfirmed: [...missing] }
})

const created = (name: string): ToResult<void> => (outcome, record) => {
  switch (outcome._tag) {
    case "Done":
      return Exit.void
    case "CompareFailed": {
      const message = `a token named ${name} exists already: choose another name, or revoke it first`
      return Exit.fail(new InvalidRequest({ message, reused: true }))
    }
    case "TooManyEntries":
      return Exit.fail(invalid(`a cluster has at most ${maxTokens} tokens: revoke some first`))
    default:
      return refusedOutcome(outcome, record)
  }
}

/** Another revocation may have created the seal, and a cluster with no room for it has other tokens left. */
const sealed: ToResult<void> = (outcome, record) =>
  ["Done", "CompareFailed", "TooManyEntries"].includes(outcome._tag) ? Exit.void : refusedOutcome(outcome, record)

const noSuchToken = (name: string): NotFound => new NotFound({ message: `there is no token named ${name}` })

const revoked = (name: string): ToResult<void, NotFound> => (outcome, record) => {
  if (outcome._tag !== "Deleted") return refusedOutcome(outcome, record)
  return outcome.deleted > 0 ? Exit.void : Exit.fail(noSuchToken(name))
}

const badName = `the name of a token must have ${tokenNameRule}`

export const makeTokenCalls = (node: RaftNode, calls: Calls): TokenCalls => {
  const { machine, parts } = node.state
  const read = (timeoutMs: Checked<number>): Effect.Effect<ReadonlyArray<Token>, ReadError> =>
    calls.read(demandOf({}), timeoutMs, () => Exit.succeed(machine.tables.tokens.all()))
  const create = (token: Token, left: number): Effect.Effect<TokenChange, WriteError> =>
    Effect.andThen(
      calls.write({ _tag: "CreateToken", token }, left, created(token.name)),
      awaitReplication(node, parts.clock() + left)
    )
  const revoke = Effect.fnUntraced(function*(name: string, left: number) {
    const deadline = parts.clock() + left
    const findLeft = (): number => Math.max(1, deadline - parts.clock())
    const tokens = yield* read(left)
    // A mistyped name must not close a cluster that has never had a token.
    if (!tokens.some((token) => token.name === name && !isSeal(token))) return yield* noSuchToken(name)
    if (!tokens.some(isSeal)) yield* calls.write({ _tag: "CreateToken", token: seal }, findLeft(), sealed)
    yield* calls.write({ _tag: "RevokeToken", name }, findLeft(), revoked(name))
    return yield* awaitReplication(node, deadline)
  })
  const begin = (options: CallOptions | undefined) => awaitFloor(node, deadlineOf("call", options))
  return {
    create: (token, options) => {
      if (token.name === seal.name) return Effect.fail(invalid(`the name ${seal.name} is reserved: choose another`))
      const flaw = isTokenName(token.name) ? flawOfRights(token) : badName
      return flaw === null && isToken(token)
        ? Effect.flatMap(begin(options), (left) => create(token, left))
        : Effect.fail(invalid(flaw ?? "a token must have a SHA-256 hash, and end before the year 10000"))
    },
    revoke: (name, options) =>
      isTokenName(name) ? Effect.flatMap(begin(options), (left) => revoke(name, left)) : Effect.fail(invalid(badName)),
    list: (options) => Effect.map(read(deadlineOf("call", options)), (all) => all.filter((token) => !isSeal(token)))
  }
}

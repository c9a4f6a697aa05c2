/** `status`, `member`, `transfer` and `upgrade`: commands about the cluster, sent to any node over HTTP. */
import { ClusterJson, type MemberChangedJson } from "@distkv/client/internal"
import { SettingText } from "@distkv/core/internal"
import { type Duration, Effect, Schema } from "effect"
import { Argument, Command } from "effect/cli"
import * as fs from "node:fs"
import { connect } from "../Connection.ts"
import { type CommandFailed, failed } from "../ExitStatus.ts"
import { type EndpointFlags, endpoints, Json, timeout, toggle, valued } from "../Flags.ts"
import { printJson, printLine, styled } from "../Output.ts"
import { describeUpgrade, memberTable, statusLines } from "./StatusView.ts"

const fetchCluster = (flags: {
  readonly endpoints: EndpointFlags
  readonly timeout: Duration.Duration | undefined
}) => Effect.flatMap(connect(flags.endpoints), (store) => store.cluster({ timeout: flags.timeout }))

export const statusCommand = Command.make("status", { endpoints, timeout }, (flags) =>
  Effect.gen(function*() {
    const cluster = yield* fetchCluster(flags)
    if (yield* Json) return yield* printJson(Schema.encodeSync(ClusterJson)(cluster))
    for (const line of statusLines(cluster)) yield* printLine(line)
  })).pipe(
    Command.withDescription("Show the cluster as one node sees it: members, roles, lag, and how many voters may fail")
  )

const list = Command.make("list", { endpoints, timeout }, (flags) =>
  Effect.gen(function*() {
    const cluster = yield* fetchCluster(flags)
    if (yield* Json) return yield* printJson(Schema.encodeSync(ClusterJson)(cluster).members)
    for (const line of memberTable(cluster)) yield* printLine(line)
  })).pipe(Command.withDescription("List the members"))

/** The public key that is given, directly or in a file, without its comment. */
const readPublicKey = (given: string): Effect.Effect<string, CommandFailed> =>
  Effect.suspend(() => {
    const isKey = (line: string) => /^(ssh|ecdsa)-\S+ [A-Za-z0-9+/=]+( |$)/.test(line)
    const bare = (line: string) => line.trim().split(/\s+/).slice(0, 2).join(" ")
    if (isKey(given)) return Effect.succeed(bare(given))
    return Effect.flatMap(
      Effect.try({
        try: () => fs.readFileSync(given, "utf8").trim(),
        catch: (cause) => failed(`cannot read ${given}: ${cause instanceof Error ? cause.message : String(cause)}`)
      }),
      (line) =>
        isKey(line) && !line.includes("\n")
          ? Effect.succeed(bare(line))
          : Effect.fail(failed(`${given} must contain exactly one public key, such as a node's id_ed25519.pub`))
    )
  })

const add = Command.make("add", {
  endpoints,
  timeout,
  address: valued(
    "address",
    SettingText.address,
    "The address at which other nodes reach the new member (required)"
  ),
  publicKey: valued(
    "public-key",
    SettingText.file,
    "The new member's public key: its file id_ed25519.pub, or the key itself (required)"
  ),
  learner: toggle("learner", "Keep the new member as a learner, which does not vote"),
  id: Argument.String("id").pipe(Argument.withDescription("The new member's node id"))
}, (flags) =>
  Effect.gen(function*() {
    const publicKey = yield* readPublicKey(flags.publicKey)
    const store = yield* connect(flags.endpoints)
    const member = yield* store.addMember(
      { id: flags.id, address: flags.address, publicKey, learner: flags.learner },
      { timeout: flags.timeout }
    )
    yield* (yield* Json)
      ? printJson(member)
      : printLine(`added ${styled("bold", member.id)} at ${member.address} as ${member.standing}`)
  })).pipe(Command.withDescription("Add a node to the cluster; it becomes a voter once it has caught up"))

const memberId = Argument.String("id").pipe(Argument.withDescription("The member's node id"))

const forceText = "Make the change even if it leaves the cluster without a live quorum"
const force = toggle("force", forceText)

const remove = Command.make("remove", { endpoints, timeout, force, id: memberId }, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    yield* store.removeMember(flags.id, { timeout: flags.timeout, force: flags.force })
    yield* (yield* Json) ? printJson({ id: flags.id }) : printLine(`removed ${styled("bold", flags.id)} permanently`)
  })).pipe(Command.withDescription("Remove a member permanently: its id and key cannot be used again"))

const printStanding = (member: MemberChangedJson) =>
  Effect.flatMap(
    Json,
    (json) => json ? printJson(member) : printLine(`${styled("bold", member.id)} is a ${member.standing}`)
  )

const promote = Command.make("promote", {
  endpoints,
  timeout,
  force: toggle("force", `${forceText}, or if the learner is not ready`),
  id: memberId
}, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    yield* printStanding(yield* store.promoteMember(flags.id, { timeout: flags.timeout, force: flags.force }))
  })).pipe(Command.withDescription("Make a learner a voter, once it has caught up and every live voter can reach it"))

const demote = Command.make("demote", { endpoints, timeout, force, id: memberId }, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    yield* printStanding(yield* store.demoteMember(flags.id, { timeout: flags.timeout, force: flags.force }))
  })).pipe(Command.withDescription("Make a voter a learner, which does not vote"))

export const memberCommand = Command.make("member").pipe(
  Command.withDescription("List, add, remove, promote and demote members"),
  Command.withSubcommands([list, add, remove, promote, demote])
)

export const transferCommand = Command.make("transfer", {
  endpoints,
  timeout,
  id: Argument.String("id").pipe(
    Argument.withDescription("The voter that becomes the leader (default: the most up-to-date one)"),
    Argument.withDefault("")
  )
}, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    const { leader, term } = yield* store.transfer(flags.id === "" ? undefined : flags.id, { timeout: flags.timeout })
    yield* (yield* Json)
      ? printJson({ leader, term: String(term) })
      : printLine(`${styled("bold", leader)} is the leader in term ${term}`)
  })).pipe(Command.withDescription("Transfer leadership to another voter"))

export const upgradeCommand = Command.make("upgrade", {
  endpoints,
  timeout,
  finish: toggle("finish", "Switch the new features on now; the cluster can then no longer be rolled back")
}, (flags) =>
  Effect.gen(function*() {
    if (!flags.finish) {
      const cluster = yield* fetchCluster(flags)
      return yield* (yield* Json)
        ? printJson({ upgrade: cluster.upgrade ?? null })
        : printLine(describeUpgrade(cluster))
    }
    const store = yield* connect(flags.endpoints)
    yield* store.finishUpgrade({ timeout: flags.timeout })
    yield* (yield* Json) ? printJson({ upgrade: null }) : printLine("the upgrade is finished")
  })).pipe(Command.withDescription("Show whether an upgrade can still be rolled back, or finish it"))

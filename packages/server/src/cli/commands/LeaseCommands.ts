/** `lease`: commands on leases, sent to any node over HTTP. */
import { type LeaseId, LeaseNotFound } from "@distkv/core"
import { SettingText } from "@distkv/core/internal"
import { Duration, Effect, Option } from "effect"
import { Argument, Command } from "effect/cli"
import { connect } from "../Connection.ts"
import { count, endpoints, Json, timeout } from "../Flags.ts"
import { printJson, printLine } from "../Output.ts"
import { escapeField } from "../streams/Escaping.ts"

const common = { endpoints, timeout }
const id = SettingText.wholeFrom(1)

const lease = Argument.String("lease").pipe(
  Argument.withDescription("The id of the lease"),
  Argument.filterMap((given) => Option.fromUndefinedOr(id.parse(given)), () => id.expected)
)

const ttl = Argument.String("ttl").pipe(
  Argument.withDescription("The lease ends if it is not kept alive for this long, such as 30s"),
  Argument.filterMap(
    (given) => Option.fromUndefinedOr(SettingText.duration.parse(given)),
    () => SettingText.duration.expected
  )
)

const timeText = (ms: number): string => SettingText.durationText(Duration.millis(ms))

const grant = Command.make("grant", {
  ...common,
  id: count("id", 1, "The id of the new lease (default: a random one)"),
  ttl
}, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    const granted = yield* store.leases.grant({ ttl: flags.ttl, id: flags.id }, { timeout: flags.timeout })
    yield* (yield* Json)
      ? printJson({ id: String(granted.id), ttl: granted.ttl })
      : printLine(`lease ${granted.id} lasts ${timeText(granted.ttl)} at a time`)
  })).pipe(Command.withDescription("Grant a lease, to which keys can be attached"))

const keepAlive = Command.make("keepalive", { ...common, lease }, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    const [ttl = null] = yield* store.leases.keepAlive([flags.lease as LeaseId], { timeout: flags.timeout })
    if (ttl === null) return yield* new LeaseNotFound({ lease: flags.lease as LeaseId })
    yield* (yield* Json) ? printJson({ ttl }) : printLine(`lease ${flags.lease} lasts ${timeText(ttl)} from now on`)
  })).pipe(Command.withDescription("Keep a lease alive once"))

const revoke = Command.make("revoke", { ...common, lease }, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    const { deleted, revision } = yield* store.leases.revoke(flags.lease, { timeout: flags.timeout })
    yield* (yield* Json)
      ? printJson({ revision: String(revision), deleted })
      : printLine(`revoked, with ${deleted} ${deleted === 1 ? "key" : "keys"}`)
  })).pipe(Command.withDescription("End a lease, and delete the keys attached to it"))

const show = Command.make("show", { ...common, lease }, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    const { id, keys, remainingMs, ttl } = yield* store.leases.get(flags.lease, { timeout: flags.timeout })
    if (yield* Json) return yield* printJson({ id: String(id), ttl, remainingMs, keys })
    yield* printLine(`ends in ${timeText(remainingMs)}, of ${timeText(ttl)}`)
    for (const key of keys) yield* printLine(escapeField(key))
  })).pipe(Command.withDescription("Show how long a lease lasts, and its keys"))

const list = Command.make("list", {
  ...common,
  limit: count("limit", 1, "List at most this many leases, up to 10,000, in the order of their ids"),
  after: count("after", 0, "Continue after this id, with 1,000 leases unless --limit is given")
}, (flags) =>
  Effect.gen(function*() {
    const store = yield* connect(flags.endpoints)
    const leases = yield* store.leases.list({ timeout: flags.timeout, limit: flags.limit, after: flags.after })
    if (yield* Json) return yield* printJson(leases.map(({ id, ttl }) => ({ id: String(id), ttl })))
    for (const { id, ttl } of leases) yield* printLine(`${id}\t${timeText(ttl)}`)
  })).pipe(Command.withDescription("List the leases and their times to live"))

export const leaseCommand = Command.make("lease").pipe(
  Command.withDescription("Grant, keep alive, revoke, show or list leases. A lease deletes its keys when it ends"),
  Command.withSubcommands([grant, keepAlive, revoke, show, list])
)

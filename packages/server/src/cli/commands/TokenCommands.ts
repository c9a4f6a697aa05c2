/** `token`: commands on access tokens, sent to any node over HTTP. */
import { isTimeText, type TokenJson } from "@distkv/client/internal"
import { AccessRole } from "@distkv/core"
import { isTokenName, SettingText, tokenNameRule } from "@distkv/core/internal"
import { Duration, Effect, Option, Redacted } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { connect } from "../Connection.ts"
import { choice, endpoints, Json, orUndefined, repeated, timeout, valued } from "../Flags.ts"
import { noteLine, printJson, printLine, table } from "../Output.ts"
import { escapeField } from "../streams/Escaping.ts"

const common = { endpoints, timeout }

const name = Argument.String("name").pipe(
  Argument.withDescription("The name of the token"),
  Argument.filterMap(Option.liftPredicate(isTokenName), () => tokenNameRule)
)

const end: SettingText.Notation<Date> = {
  metavar: "time",
  expected: "a duration such as 12h or 90d, a date such as 2030-01-31, or a time such as 2030-01-31T12:00:00Z",
  parse: (text) => {
    const time = [text, `${text}T00:00:00Z`].find(isTimeText)
    if (time !== undefined) return new Date(time)
    const duration = SettingText.duration.parse(text)
    return duration === undefined ? undefined : new Date(Date.now() + Duration.toMillis(duration))
  }
}

/** Spaces are part of a key. */
const prefix: SettingText.Notation<string> = {
  metavar: "prefix",
  expected: "the beginning of a key",
  parse: (text) => text === "" ? undefined : text
}

const keysText = ({ prefixes }: TokenJson): string =>
  prefixes.length === 0 ? "all keys" : prefixes.map((one) => `"${escapeField(one)}"`).join(" ")

const endText = ({ expiresAt }: TokenJson): string =>
  expiresAt === null ? "never" : Date.parse(expiresAt) <= Date.now() ? `${expiresAt} (expired)` : expiresAt

export const tokenTable = (tokens: ReadonlyArray<TokenJson>): string =>
  table([
    ["NAME", "ROLE", "CREATED", "EXPIRES", "PREFIXES"],
    ...tokens.map((token) => [token.name, token.role, token.createdAt, endText(token), keysText(token)])
  ]).join("\n")

const redisNotice =
  "This is the first token. Unless the nodes have redis.password or trustLoopback, Redis' clients that " +
  "send no password are now locked out.\nSet redis.password (DISTKV_REDIS_PASSWORD) on the nodes and give it to those " +
  "clients."

const create = Command.make("create", {
  ...common,
  role: choice(
    "role",
    AccessRole.literals,
    "What the token may do; admin also manages the cluster and its tokens"
  ),
  prefixes: repeated("prefix", prefix, "Allow only keys that begin with this (default: all keys)").pipe(
    Flag.withDefault([])
  ),
  expiresAt: orUndefined(
    valued("expires", end, "When the token ends, such as 90d or 2030-01-31 (default: never)")
  ),
  name
}, ({ endpoints, timeout, ...wanted }) =>
  Effect.gen(function*() {
    const client = yield* connect(endpoints)
    // Afterwards, this command may lack a token itself.
    const isFirst = (yield* client.tokens.list({ timeout })).length === 0
    const concernsRedis = isFirst && (yield* client.cluster({ timeout })).redis !== undefined
    const created = yield* client.tokens.create(wanted, { timeout })
    if (concernsRedis) yield* noteLine(redisNotice)
    const token = Redacted.value(created.token)
    if (yield* Json) return yield* printJson({ ...created, token })
    yield* printLine(token)
    yield* noteLine(`created ${created.name}: role ${created.role}, ${keysText(created)}, expires ${endText(created)}`)
    yield* noteLine("It cannot be shown again. Commands need --token-file, DISTKV_TOKEN, or a node's --data-dir.")
    if (created.unconfirmed.length > 0) yield* noteLine(`not yet known to ${created.unconfirmed.join(", ")}`)
  })).pipe(
    Command.withDescription("Create a token and print it. Once a token exists, every caller needs one"),
    Command.withExamples([{
      command: "distkv token create shop --role write --prefix shop/ --expires 90d --data-dir n1 > shop.token",
      description: "A token for one application"
    }])
  )

const list = Command.make("list", common, ({ endpoints, timeout }) =>
  Effect.gen(function*() {
    const tokens = yield* (yield* connect(endpoints)).tokens.list({ timeout })
    if (yield* Json) return yield* printJson(tokens)
    yield* tokens.length === 0 ? noteLine("there are no tokens") : printLine(tokenTable(tokens))
  })).pipe(Command.withDescription("List the tokens, without their secrets"))

const revoke = Command.make("revoke", { ...common, name }, ({ endpoints, name, timeout }) =>
  Effect.gen(function*() {
    const revoked = yield* (yield* connect(endpoints)).tokens.revoke(name, { timeout })
    if (yield* Json) return yield* printJson(revoked)
    yield* printLine(
      revoked.unconfirmed.length === 0
        ? `revoked ${name} on all members`
        : `revoked ${name}, but not confirmed by ${revoked.unconfirmed.join(", ")}: ` +
          "a member may accept the token until it has caught up"
    )
    if (revoked.last) yield* noteLine("That was the last token. Callers still need one: create it with --data-dir.")
  })).pipe(Command.withDescription("Revoke a token, and wait until all live members refuse it"))

export const tokenCommand = Command.make("token").pipe(
  Command.withDescription("Create, list or revoke access tokens"),
  Command.withSubcommands([create, list, revoke])
)

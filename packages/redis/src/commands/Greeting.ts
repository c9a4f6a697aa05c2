/**
 * The commands with which clients begin a connection. They need nothing but the connection's settings, so the replica
 * that holds the socket can answer them itself. It has checked any password, so they act like a Redis without one.
 */
import type { Bytes } from "../protocol/Bytes.ts"
import { fail, ok, type Protocol, record, type Reply, ReplyError } from "../protocol/Reply.ts"
import { redisVersion } from "../protocol/Version.ts"
import type { Args } from "../state/Command.ts"
import { Options } from "./arguments/Options.ts"
import { checkDatabase, syntaxError, toInt32, toInteger } from "./arguments/Parsing.ts"

export interface Settings {
  readonly id: number
  protocol: Protocol
  name: Bytes
  database: number
}

type Greeting = (client: Settings, args: Args) => Reply

const setName = (client: Settings, name: Bytes): Reply => {
  if (/[^!-~]/.test(name)) fail("Client names cannot contain spaces, newlines or special characters.")
  client.name = name
  return ok
}

const authenticate: Greeting = (_, { length }) => {
  if (length > 2) syntaxError()
  return length === 2 ? ok : fail(
    "AUTH <password> called without any password configured for the default user. " +
      "Are you sure your configuration is correct?"
  )
}

const hello: Greeting = (client, args) => {
  const proto = toInteger(args.at(0) ?? String(client.protocol), "Protocol version is not an integer or out of range")
  if (proto !== 2 && proto !== 3) throw new ReplyError("NOPROTO unsupported protocol version")
  for (const options = new Options(args, 1); options.remaining > 0;) {
    if (options.accept("AUTH", 2)) options.take(2)
    else if (options.accept("SETNAME", 1)) setName(client, options.next())
    else fail(`Syntax error in HELLO option '${options.next()}'`)
  }
  client.protocol = proto
  const { id } = client
  return record({ server: "redis", version: redisVersion, proto, id, mode: "standalone", role: "master", modules: [] })
}

const select: Greeting = (client, [index]) => {
  client.database = checkDatabase(toInt32(index))
  return ok
}

/** By the names of their commands. */
export const greetings = {
  "auth": authenticate,
  "client|setinfo": () => ok,
  "client|setname": (client, [name]) => setName(client, name),
  "hello": hello,
  "select": select
} as const satisfies Record<string, Greeting>

/** The library `redis`. */
import { hash } from "node:crypto"
import type { Bytes, Request } from "../../protocol/Bytes.ts"
import { formatSize, maxLineBytes } from "../../protocol/Limits.ts"
import { formatDouble } from "../../protocol/Numbers.ts"
import { fail, type Protocol, type Reply, ReplyError } from "../../protocol/Reply.ts"
import { redisVersion } from "../../protocol/Version.ts"
import { pushReply } from "../Conversions.ts"
import { LuaType } from "../LuaApi.ts"
import { type Library, type LuaFunction, type LuaStack, returning } from "../LuaStack.ts"

export type LogLevel = "debug" | "info" | "warning"

/** All that a script can do outside of Lua. */
export interface ScriptHost {
  readonly caller: { protocol: Protocol }
  /** It may return or throw a `ReplyError`. */
  call(request: Request): Reply
  log(level: LogLevel, message: Bytes): void
}

const logLevels: ReadonlyArray<LogLevel> = ["debug", "debug", "info", "warning"]

export const sha1 = (bytes: Bytes): Bytes => hash("sha1", Buffer.from(bytes, "latin1"))

const raise = (lua: LuaStack, problem: string): never => {
  lua.push({ err: `ERR ${problem}` })
  return lua.raise()
}

const textAt = (lua: LuaStack, index: number): Bytes =>
  lua.typeAt(index) === LuaType.string || lua.typeAt(index) === LuaType.number ? lua.stringAt(index) : ""

const readRequest = (lua: LuaStack): Request => {
  const request = new Array<Bytes>(lua.top)
  if (request.length === 0) fail("Please specify at least one argument for this redis lib call")
  for (let i = 0, bytes = 0; i < request.length; i++) {
    const type = lua.typeAt(i + 1)
    if (type === LuaType.string) request[i] = lua.stringAt(i + 1)
    else if (type === LuaType.number) request[i] = formatDouble(lua.numberAt(i + 1))
    else fail("Lua redis lib command arguments must be strings or integers")
    if ((bytes += request[i]!.length) > lua.limits.requestBytes) {
      fail(`The arguments of the command are too large: the limit is ${formatSize(lua.limits.requestBytes)}`)
    }
  }
  return request
}

const call = (host: ScriptHost, { raises }: { raises: boolean }): LuaFunction => (lua) => {
  let reply: Reply
  try {
    reply = host.call(readRequest(lua))
  } catch (error) {
    if (!(error instanceof ReplyError)) throw error
    reply = error
  }
  lua.pop(lua.top)
  pushReply(lua, reply, host.caller.protocol)
  return raises && reply instanceof ReplyError ? lua.raise() : 1
}

const makeReply = (toTable: (text: Bytes) => Library): LuaFunction =>
  returning((lua) => {
    const isValid = lua.top === 1 && lua.typeAt(1) === LuaType.string
    return isValid ? toTable(lua.stringAt(1)) : { err: "ERR wrong number or type of arguments" }
  })

export const createRedisLibrary = (host: ScriptHost): Library => ({
  call: call(host, { raises: true }),
  pcall: call(host, { raises: false }),
  error_reply: makeReply((text) => ({ err: (text.includes(" ") ? "" : "ERR ") + text.replace(/^-|\r?\n$/g, "") })),
  status_reply: makeReply((ok) => ({ ok })),
  sha1hex: returning((lua) => lua.top === 1 ? sha1(textAt(lua, 1)) : raise(lua, "wrong number of arguments")),
  setresp: (lua) => {
    if (lua.top !== 1) raise(lua, "redis.setresp() requires one argument.")
    const version = lua.numberAt(1)
    host.caller.protocol = version === 2 || version === 3 ? version : raise(lua, "RESP version must be 2 or 3.")
    return 0
  },
  log: (lua) => {
    if (lua.top < 2) raise(lua, "redis.log() requires two arguments or more.")
    const level = logLevels[lua.numberAt(1)] ?? raise(lua, "Invalid debug level.")
    let message = textAt(lua, 2)
    for (let i = 3; i <= lua.top && message.length < maxLineBytes; i++) message += ` ${textAt(lua, i)}`
    host.log(level, message)
    return 0
  },
  // All effects of a script are always replicated, whatever it asks for.
  replicate_commands: returning(() => true),
  set_repl: () => 0,
  LOG_DEBUG: 0,
  LOG_VERBOSE: 1,
  LOG_NOTICE: 2,
  LOG_WARNING: 3,
  REPL_NONE: 0,
  REPL_AOF: 1,
  REPL_REPLICA: 2,
  REPL_SLAVE: 2,
  REPL_ALL: 3,
  REDIS_VERSION: redisVersion,
  REDIS_VERSION_NUM: redisVersion.split(".").reduce((number, part) => number * 256 + Number(part), 0)
})

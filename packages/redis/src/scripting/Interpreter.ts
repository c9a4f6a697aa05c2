import type { Bytes } from "../protocol/Bytes.ts"
import { fail, type Reply, ReplyError } from "../protocol/Reply.ts"
import { pushArray, readStringField, ResultReader } from "./Conversions.ts"
import { bit } from "./libraries/Bit.ts"
import { cjson } from "./libraries/Json.ts"
import { resetJsonSettings } from "./libraries/JsonSettings.ts"
import { cmsgpack } from "./libraries/MessagePack.ts"
import { createRedisLibrary, type ScriptHost } from "./libraries/Redis.ts"
import { struct } from "./libraries/Struct.ts"
import { GcOption, LuaType, registryIndex } from "./LuaApi.ts"
import { LuaInstance } from "./LuaInstance.ts"
import type { LuaLimits } from "./LuaLimits.ts"
import { LuaStack } from "./LuaStack.ts"
import { openSandbox } from "./Sandbox.ts"

export interface Invocation {
  readonly sha: Bytes
  readonly source: Bytes
  readonly keys: ReadonlyArray<Bytes>
  readonly args: ReadonlyArray<Bytes>
}

/** Between scripts, the stack holds this handler, and above it the globals. */
const errorHandlerIndex = 1

/** Runs scripts, and compiles each only once. After any exception but a `ReplyError`, it needs a `restart`. */
export class Interpreter {
  private lua: LuaStack
  private readonly drawSeed: () => number
  private readonly host: ScriptHost
  /** The places of the compiled scripts in Lua's registry. */
  private readonly compiled = new Map<Bytes, number>()

  constructor(host: ScriptHost, limits: LuaLimits, drawSeed: () => number) {
    this.host = host
    this.drawSeed = drawSeed
    this.lua = this.open(new LuaInstance(limits))
  }

  get isOversized(): boolean {
    return this.lua.instance.memory.length > this.lua.limits.keptBytes
  }

  get hasMuchGarbage(): boolean {
    const { api, L, limits } = this.lua
    return 1024 * api.lua_gc(L, GcOption.countKiB, 0) > limits.keptBytes / 2
  }

  /** Begins anew in the same memory. */
  restart(): void {
    const { instance } = this.lua
    instance.reset()
    this.compiled.clear()
    this.lua = this.open(instance)
  }

  compile(sha: Bytes, source: Bytes): number {
    const { lua } = this
    const known = this.compiled.get(sha)
    if (known !== undefined) return known
    if (!lua.compile(source.replace(/^#![^\n]*/, ""), "@user_script")) {
      const problem = lua.stringAt(-1)
      lua.pop()
      fail(`Error compiling script (new function): ${problem}`)
    }
    const place = lua.api.luaL_ref(lua.L, registryIndex)
    this.compiled.set(sha, place)
    return place
  }

  run({ args, keys, sha, source }: Invocation): Reply {
    const { lua } = this
    resetJsonSettings(lua)
    this.setGlobal("KEYS", keys)
    this.setGlobal("ARGV", args)
    lua.api.lua_rawgeti(lua.L, registryIndex, this.compile(sha, source))
    const failed = lua.api.lua_pcall(lua.L, 0, 1, errorHandlerIndex) !== 0
    const reply = failed ? this.readError(sha) : new ResultReader(lua, this.host.caller.protocol).read(-1)
    lua.pop()
    return reply
  }

  private open(instance: LuaInstance): LuaStack {
    const lua = new LuaStack(instance)
    openSandbox(lua, { bit, cjson, cmsgpack, struct, redis: createRedisLibrary(this.host) }, this.drawSeed())
    return lua
  }

  private setGlobal(name: string, items: ReadonlyArray<Bytes>): void {
    this.lua.push(name)
    pushArray(this.lua, items, 2)
    this.lua.storePair()
  }

  private readError(sha: Bytes): ReplyError {
    const { lua } = this
    // Lua gives a string if it could not call the handler.
    if (lua.typeAt(-1) !== LuaType.table) return new ReplyError(`ERR Error running script ${sha}, ${lua.stringAt(-1)}`)
    return new ReplyError(`${readStringField(lua, "message")} script: ${sha}, on ${readStringField(lua, "place")}.`)
  }
}

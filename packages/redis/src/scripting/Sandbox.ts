/** Chooses what scripts can reach, and makes it read-only, because all scripts share one Lua state. */
import { createRandomFunctions } from "./libraries/Random.ts"
import { clampPositions, formatWide, parseWide } from "./libraries/WideIntegers.ts"
import { globalsIndex, LuaType, type Pointer } from "./LuaApi.ts"
import type { Library, LuaFunction, LuaStack } from "./LuaStack.ts"

/** Runs in place of one of Lua's C functions, and may call that with the same stack. */
export type Wrapper = (lua: LuaStack, original: () => number) => number

/** Scripts see each shared table through an empty one, whose metatable reads the real one and refuses writes. */
const setup = `
local globals, protect, refuse, random = ...
math.random, math.randomseed = random.random, random.randomseed
for name in ([[_VERSION assert collectgarbage coroutine error gcinfo getmetatable ipairs loadstring math next pairs
  pcall rawequal rawget rawset select setmetatable string table tonumber tostring type unpack xpcall]]):gmatch("%S+") do
  globals[name] = _G[name]
end

local hidden = protect(setmetatable({}, { __newindex = refuse, __metatable = false }))
local function readOnly(real)
  return protect(setmetatable({}, { __index = real, __newindex = refuse, __metatable = hidden }))
end
for name, value in pairs(globals) do
  if type(value) == "table" then globals[name] = readOnly(value) end
end
getmetatable("").__metatable = readOnly({ __index = globals.string })
globals._G = readOnly(globals)
setmetatable(globals, { __index = function(_, name)
  error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
end })
setfenv(0, globals._G)

local function describeError(raised)
  local message = type(raised) ~= "table" and "ERR " .. tostring(raised) or rawget(raised, "err")
  local described = { message = type(message) == "string" and message or "ERR unknown error", place = "?" }
  for level = 2, 20 do
    local frame = debug.getinfo(level, "Sl")
    if frame and frame.currentline > 0 and frame.source ~= "=sandbox" then
      described.place = frame.source .. ":" .. frame.currentline
      break
    end
  end
  return described
end

return describeError, globals`

const refuseWrite: LuaFunction = (lua) => lua.fail("Attempt to modify a readonly table")

/** Lua tells bytecode by its first byte, and does not verify it. After a space, that byte is a syntax error. */
const loadOnlySource: Wrapper = (lua, original) => {
  const source = lua.stringAt(1)
  if (source.startsWith("\x1b")) lua.replace(1, ` ${source}`)
  return original()
}

/** As in Redis, `pcall` gives the error of a command as a string. */
const catchAsString: Wrapper = (lua, original) => {
  const results = original()
  if (lua.booleanAt(1) || lua.typeAt(2) !== LuaType.table) return results
  if (lua.getField("err") === LuaType.string) lua.api.lua_replace(lua.L, 2)
  else lua.pop()
  return results
}

/** A script may collect and count, but not stop or tune the collector for later scripts. */
const keepCollector: Wrapper = (lua, original) => {
  if (lua.typeAt(1) !== LuaType.string || !/^(stop|set)/.test(lua.stringAt(1))) return original()
  lua.push(0)
  return 1
}

const wrap = (lua: LuaStack, library: string, name: string, wrapper: Wrapper): void => {
  lua.pushCopy(globalsIndex)
  lua.getField(library)
  lua.getField(name)
  const code = lua.instance.functionAt(lua.api.lua_tocfunction(lua.L, -1))
  const original = (): number => code(lua.L)
  lua.pop()
  lua.setField(name, () => wrapper(lua, original))
  lua.pop(2)
}

/**
 * Prepares a new state. It leaves two values on the stack: the handler that turns an error into `{ message, place }`,
 * and the real table of the globals.
 */
export const openSandbox = (lua: LuaStack, libraries: Library, seed: number): void => {
  const { api } = lua
  const protectedTables = new Set<Pointer>()
  const protect: LuaFunction = () => {
    protectedTables.add(api.lua_topointer(lua.L, 1))
    return 1
  }
  const unlessProtected: Wrapper = (_, original) =>
    protectedTables.has(api.lua_topointer(lua.L, 1)) ? refuseWrite(lua) : original()
  api.luaL_openlibs(lua.L)
  wrap(lua, "_G", "collectgarbage", keepCollector)
  wrap(lua, "_G", "loadstring", loadOnlySource)
  wrap(lua, "_G", "pcall", catchAsString)
  wrap(lua, "_G", "rawset", unlessProtected)
  wrap(lua, "_G", "setmetatable", unlessProtected)
  wrap(lua, "_G", "tonumber", parseWide)
  wrap(lua, "string", "format", formatWide)
  for (const name of ["byte", "sub"]) wrap(lua, "string", name, clampPositions(2, 3))
  for (const name of ["find", "match"]) wrap(lua, "string", name, clampPositions(3, 3))
  wrap(lua, "table", "insert", unlessProtected)
  lua.compile(setup, "=sandbox")
  for (const value of [libraries, protect, refuseWrite, createRandomFunctions(seed)]) lua.push(value)
  api.lua_call(lua.L, 4, 2)
}

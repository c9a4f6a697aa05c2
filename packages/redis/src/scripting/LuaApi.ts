/** The part of Lua's C interface that is used. Chapters 3 and 4 of the Lua 5.1 Reference Manual describe it. */

/** An address in Lua's memory. `L` is that of a coroutine's state. */
export type Pointer = number

export const LuaType = {
  none: -1,
  nil: 0,
  boolean: 1,
  lightUserdata: 2,
  number: 3,
  string: 4,
  table: 5,
  function: 6
} as const

export const GcOption = { countKiB: 3, setPause: 6, setStepMultiplier: 7 } as const

export const registryIndex = -10_000
export const globalsIndex = -10_002

export interface LuaApi {
  luaL_argerror(L: Pointer, index: number, message: Pointer): never
  luaL_checkinteger(L: Pointer, index: number): number
  luaL_checklstring(L: Pointer, index: number, length: Pointer): Pointer
  luaL_checknumber(L: Pointer, index: number): number
  luaL_loadbuffer(L: Pointer, source: Pointer, length: number, name: Pointer): number
  luaL_newstate(): Pointer
  luaL_openlibs(L: Pointer): void
  luaL_ref(L: Pointer, table: number): number
  luaL_where(L: Pointer, level: number): void
  lua_call(L: Pointer, args: number, results: number): void
  lua_checkstack(L: Pointer, slots: number): number
  lua_concat(L: Pointer, count: number): void
  lua_createtable(L: Pointer, items: number, fields: number): void
  lua_error(L: Pointer): never
  lua_gc(L: Pointer, option: number, value: number): number
  lua_gettop(L: Pointer): number
  lua_next(L: Pointer, table: number): number
  lua_objlen(L: Pointer, index: number): number
  lua_pcall(L: Pointer, args: number, results: number, handler: number): number
  lua_pushboolean(L: Pointer, value: number): void
  lua_pushcclosure(L: Pointer, code: Pointer, upvalues: number): void
  lua_pushlightuserdata(L: Pointer, value: Pointer): void
  lua_pushlstring(L: Pointer, bytes: Pointer, length: number): void
  lua_pushnil(L: Pointer): void
  lua_pushnumber(L: Pointer, value: number): void
  lua_pushvalue(L: Pointer, index: number): void
  lua_rawget(L: Pointer, table: number): void
  lua_rawgeti(L: Pointer, table: number, key: number): void
  lua_rawset(L: Pointer, table: number): void
  lua_rawseti(L: Pointer, table: number, key: number): void
  lua_replace(L: Pointer, index: number): void
  lua_settop(L: Pointer, index: number): void
  lua_toboolean(L: Pointer, index: number): number
  lua_tocfunction(L: Pointer, index: number): Pointer
  lua_tolstring(L: Pointer, index: number, length: Pointer): Pointer
  lua_tonumber(L: Pointer, index: number): number
  lua_topointer(L: Pointer, index: number): Pointer
  lua_type(L: Pointer, index: number): number
  malloc(bytes: number): Pointer
  free(pointer: Pointer): void
}

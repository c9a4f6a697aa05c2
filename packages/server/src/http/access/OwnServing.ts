/** The server as the routes of one caller see it: its `kv` does only what the caller may do. */
import { accessOf, restrict, Unauthorized } from "@distkv/core"
import { hotCalls } from "../HotCalls.ts"
import type { Serving } from "../Serving.ts"
import type { Caller } from "./Caller.ts"

/** `owner` names the credential in the leases and sessions that it opens. */
export type ServingFor = (caller: Caller, owner: string) => Serving | Unauthorized

/** An object that inherits from `serving`, and writes counters and flags back to it. */
const sharing = (serving: Serving): Serving => {
  const shared: Serving = Object.create(serving)
  for (const [name, value] of Object.entries(serving)) {
    if (typeof value !== "number" && typeof value !== "boolean") continue
    Object.defineProperty(shared, name, {
      get: (): unknown => serving[name as keyof Serving],
      set: (next: unknown) => {
        Reflect.set(serving, name, next)
      }
    })
  }
  return shared
}

export const servingsOf = (serving: Serving): ServingFor => {
  const shared = sharing(serving)
  const access = accessOf(serving.kv)
  const own = (caller: Caller, kv: Serving["kv"]): Serving =>
    Object.assign(Object.create(shared), { caller, kv, hot: hotCalls(kv, serving.run) })
  return (caller, owner) => {
    if (caller.rights.role === "admin") return own(caller, serving.kv)
    return access === undefined
      ? new Unauthorized({ message: "this server has no node of its own, so it only accepts the role admin" })
      : own(caller, restrict(serving.kv, caller.rights, access.ownership(owner), serving.maxValueBytes))
  }
}

/** Carries the caller's view through Effect's router, by Node's request. */
export const routedServings = new WeakMap<object, Serving>()

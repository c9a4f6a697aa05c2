/** The server as the routes of one caller see it: its `kv` does only what the caller may do. */
import { accessOf, restrict, Unauthorized } from "@distkv/core"
import type { Caller } from "../serving/Caller.ts"
import { hotCalls } from "../serving/HotCalls.ts"
import type { Serving } from "../serving/Serving.ts"

/** `owner` names the credential in the leases and sessions that it opens. */
export type ServingFor = (caller: Caller, owner: string) => Serving | Unauthorized

export const servingsOf = (serving: Serving): ServingFor => {
  const access = accessOf(serving.kv)
  const own = (caller: Caller, kv: Serving["kv"]): Serving => ({
    ...serving,
    caller,
    kv,
    hot: hotCalls(kv, serving.run)
  })
  return (caller, owner) => {
    if (caller.rights.role === "admin") return own(caller, serving.kv)
    return access === undefined
      ? new Unauthorized({ message: "this server has no node of its own, so it only accepts the role admin" })
      : own(caller, restrict(serving.kv, caller.rights, access.ownership(owner), serving.maxValueBytes))
  }
}

/** Carries the caller's view through Effect's router, by Node's request. */
export const routedServings = new WeakMap<object, Serving>()

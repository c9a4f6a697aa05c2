/** One service for the nodes that run in a directory one after another. */
import { Effect, Stream } from "effect"
import type { DistKv } from "../../DistKv.ts"
import { addExpectClose, expectCloseOf } from "../../ExpectClose.ts"
import { withRecipes } from "../../recipes/Recipes.ts"
import { countShedBy, makeShedCounter } from "../../recipes/waiting/ShedCounter.ts"
import { withCapturedArguments, withoutCapturing } from "../../requests/CapturedCalls.ts"
import { accessKey } from "../access/AccessKey.ts"
import { followed } from "./NodeCalls.ts"
import type { Replacement } from "./Replacement.ts"
import { withWaits } from "./WaitingCalls.ts"

type Service = DistKv["Service"]

/** Calls and Effects use the object that `current` gives when they begin. Other members are read from it. */
const forward = <A extends object>(current: () => A): A => {
  const facade = {}
  for (const name of Reflect.ownKeys(current())) {
    const get = () => Reflect.get(current(), name) as never
    const first: unknown = get()
    const call = (...args: Array<unknown>): unknown => {
      const owner = current()
      const begin = () => Reflect.apply<A, Array<unknown>, never>(get(), current(), args)
      const made: unknown = begin()
      // An Effect may be run again, as by a retry.
      const resume = () => current() === owner ? made as never : begin()
      if (Effect.isEffect(made)) return Effect.suspend<unknown, never, never>(resume)
      return Stream.isStream(made) ? Stream.suspend<unknown, never, never>(resume) : made
    }
    const isGroup = typeof first === "object" && first !== null && Object.getPrototypeOf(first) === Object.prototype
    const value = Effect.isEffect(first)
      ? Effect.suspend<unknown, never, never>(get)
      : typeof first === "function"
      ? call
      : isGroup && forward<object>(get)
    Object.defineProperty(facade, name, { enumerable: true, ...(value ? { value, writable: true } : { get }) })
  }
  return facade as A
}

/**
 * The service of the node that `current` gives. A backend that is made from it stays with the node of that time. Its
 * recipes are its own, so that campaigns and live values outlast a node.
 */
export const follow = (current: () => Service, stopped: Service["stopped"], replacement: Replacement): Service => {
  const calls = forward(() => withoutCapturing(current()))
  const shedCounter = makeShedCounter(() => countShedBy(current()))
  const service = withCapturedArguments(
    withRecipes({ ...withWaits({ ...calls, stopped }, replacement), ...shedCounter })
  )
  Object.assign(service, shedCounter)
  followed.set(service, { current, replacement })
  addExpectClose(service, Effect.suspend(() => expectCloseOf(current())))
  return Object.defineProperty(service, accessKey, { enumerable: true, get: () => Reflect.get(current(), accessKey) })
}

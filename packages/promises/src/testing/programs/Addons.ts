/**
 * Lets a program wait for a native addon, as with `bcrypt.hash`. The exported functions of `.node` files are wrapped.
 * Their callbacks and Promises are delivered in the order of the calls, and take no simulated time.
 */
import { adoptPromise, type Computation, intercept, nodeRealm, type Undo } from "@distkv/simulator/internal/explore"
import { Predicate } from "effect"
import { AsyncResource, createHook } from "node:async_hooks"
import { types } from "node:util"
import { findProgram, type Program, runOutside } from "./Current.ts"
import { nodeModule } from "./Modules.ts"

type AnyFunction = (...args: ReadonlyArray<unknown>) => unknown

/** A callback may be a listener, which is never called. Nothing tells it from one of slow work but the real time. */
const patienceMs = 30_000

/** The functions that have once given no result in that time. Nobody waits for them again. */
const endless = new WeakSet<AnyFunction>()

const waitFor = ({ owner }: Program, real: AnyFunction, computation: Computation): void => {
  const { loop } = owner.parts
  const giveUp = (): void => {
    endless.add(real)
    loop.unfinished.add(`the work of a native addon (${real.name})`)
  }
  if (endless.has(real)) return giveUp()
  const limited = Promise.withResolvers<() => void>()
  const timer = runOutside(() => setTimeout(limited.resolve, patienceMs, giveUp))
  void computation.then((deliver) => {
    clearTimeout(timer)
    limited.resolve(() => owner.isOver || deliver())
  })
  loop.waitFor(limited.promise)
}

/** Makes a call, and tells whether it has made an async resource, as all work in the background does. */
const observeCall = (call: () => unknown): readonly [result: unknown, hasBegunWork: boolean] => {
  let hasBegunWork = false
  const hook = createHook({ init: (_, type) => void (hasBegunWork ||= type !== "PROMISE" && !findProgram()) }).enable()
  try {
    const result = runOutside(call)
    return [result, hasBegunWork]
  } finally {
    hook.disable()
  }
}

/** Only the first call of a callback is delivered. The time of a further one would depend on luck. */
const callWithCallbacks = (program: Program, real: AnyFunction, self: unknown, args: Array<unknown>): unknown => {
  const context = new AsyncResource("distkv")
  const done = Promise.withResolvers<() => void>()
  let isInBackground = false
  const hold = (callback: AnyFunction): AnyFunction =>
    new Proxy(callback, {
      apply: (_, that, results) => {
        const deliver = (): unknown => context.runInAsyncScope(callback, that, ...results)
        return isInBackground ? done.resolve(deliver) : deliver()
      }
    })
  const held = args.map((arg) => typeof arg === "function" ? hold(arg as AnyFunction) : arg)
  const [result, hasBegunWork] = observeCall(() => Reflect.apply(real, self, held))
  isInBackground = hasBegunWork && !types.isPromise(result)
  if (isInBackground) waitFor(program, real, done.promise)
  return result
}

const wrapper: ProxyHandler<AnyFunction> = {
  apply: (real, self, args) => {
    const program = findProgram()
    if (program === undefined || program.owner.isOver) return Reflect.apply(real, self, args)
    const result = args.some(Predicate.isFunction)
      ? callWithCallbacks(program, real, self, args)
      : runOutside((): unknown => Reflect.apply(real, self, args))
    if (!types.isPromise(result)) return result
    return adoptPromise(() => result, (computation) => waitFor(program, real, computation))
  }
}

const wrapExports = ({ exports }: Pick<NodeJS.Module, "exports">): ReadonlyArray<Undo> =>
  Object.entries(Object.getOwnPropertyDescriptors(Object(exports)))
    .filter(([, { configurable, value }]) => configurable === true && typeof value === "function")
    .map(([name]) => intercept(exports, name, wrapper))

/** A package that is loaded now may keep copies of the wrappers. They also work in later runs. */
export const wrapAddons = (defer: (...undos: ReadonlyArray<Undo>) => void): ReadonlyArray<Undo> => {
  const cache: Record<string, NodeJS.Module> = Reflect.get(nodeModule, "_cache")
  return [
    ...Object.keys(cache).filter((file) => file.endsWith(".node")).flatMap((file) => wrapExports(cache[file]!)),
    intercept(nodeRealm.process, "dlopen", {
      apply: (dlopen, self, args) => {
        Reflect.apply(dlopen, self, args)
        defer(...wrapExports(args[0]))
      }
    })
  ]
}

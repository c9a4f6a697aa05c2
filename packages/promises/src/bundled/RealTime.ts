/**
 * The timers and clocks as they were before a test faked them. In the published bundle, they replace the globals of
 * the same names in all code, Effect's and that of the other libraries included. So calls settle under fake timers,
 * and a node keeps its real time.
 */
const timers = process.getBuiltinModule("node:timers")

/** If the fakes of Jest, Vitest or Sinon were installed before this module is loaded, their clock has the original. */
const takeReal = <Holder extends object, Name extends keyof Holder & string>(holder: Holder, name: Name) => {
  const found = holder[name] as { readonly clock?: Readonly<Record<string, unknown>> }
  return (found.clock?.[`_${name}`] ?? found) as Holder[Name]
}

export const setTimeout = takeReal(timers, "setTimeout")
export const clearTimeout = takeReal(timers, "clearTimeout")
export const setInterval = takeReal(timers, "setInterval")
export const clearInterval = takeReal(timers, "clearInterval")
export const setImmediate = takeReal(timers, "setImmediate")
export const clearImmediate = takeReal(timers, "clearImmediate")
export const queueMicrotask = takeReal(globalThis, "queueMicrotask")
export const Date = takeReal(globalThis, "Date")
export const hrtime = takeReal(process, "hrtime")
export const nextTick = takeReal(process, "nextTick")
export const { performance } = process.getBuiltinModule("node:perf_hooks")

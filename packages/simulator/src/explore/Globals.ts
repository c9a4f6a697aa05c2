/** Lets clocks and randomness follow the simulation for the code of a service, and for no other. */
import { AsyncLocalStorage } from "node:async_hooks"
import type { Prng } from "../world/Prng.ts"
import type { SimHost } from "../world/SimHost.ts"

/** The simulated process that a piece of the user's code belongs to. */
export interface Owner {
  readonly host: SimHost
  readonly isOver: boolean
  /** Runs a timer's callback now, later or never. */
  readonly runTask: (task: () => void) => void
  readonly drawRandom: () => Prng
  /** For an error that a timer has thrown, or a rejection that nobody has handled. */
  readonly onUncaught: (error: unknown) => void
  readonly onRealIo: (what: string) => void
}

export const currentOwner: AsyncLocalStorage<Owner | undefined> = new AsyncLocalStorage()

export type Undo = () => void
type AnyFunction = (...args: ReadonlyArray<unknown>) => unknown

/** Puts a proxy in the place of a function. So its fields stay, and a copy that was taken works after the run. */
export const intercept = (holder: object, name: string, handler: ProxyHandler<AnyFunction>): Undo => {
  const before = Object.getOwnPropertyDescriptor(holder, name)
  const value = new Proxy(Reflect.get(holder, name) as AnyFunction, handler)
  Object.defineProperty(holder, name, { value, configurable: true, writable: true })
  return () =>
    void (before === undefined ? Reflect.deleteProperty(holder, name) : Object.defineProperty(holder, name, before))
}

const replace = (holder: object, name: string, simulated: (owner: Owner, first: unknown) => unknown): Undo =>
  intercept(holder, name, {
    apply: (real, self, args) => {
      const owner = currentOwner.getStore()
      return owner === undefined ? Reflect.apply(real, self, args) : simulated(owner, args[0])
    }
  })

const readWallTime = ({ host }: Owner): number => host.clock.currentTimeMillisUnsafe()

const drawUuid = ({ drawRandom }: Owner): string =>
  "xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx".replace(
    /[xy]/g,
    (place) => (place === "x" ? drawRandom().int(0, 15) : drawRandom().int(8, 11)).toString(16)
  )

/** The bundle of the Promise API replaces the plain names of some globals by copies of its own. */
export const readGlobal = (name: string): object => Reflect.get(globalThis, name)

const replaceDate = (): ReadonlyArray<Undo> => [
  replace(readGlobal("Date"), "now", readWallTime),
  intercept(globalThis, "Date", {
    apply: () => new (readGlobal("Date") as DateConstructor)().toString(),
    construct: (real, args, target) => {
      const owner = currentOwner.getStore()
      return Reflect.construct(real, owner === undefined || args.length > 0 ? args : [readWallTime(owner)], target)
    }
  })
]

/** The request is never sent. A test's own fake of `fetch` stays in place. */
const refuseFetch = (): ReadonlyArray<Undo> =>
  !String(globalThis.fetch).includes("undici") ? [] : [replace(globalThis, "fetch", (owner, request) => {
    owner.onRealIo(`fetch ${request instanceof Request ? request.url : String(request)}`)
    return new Promise(() => {})
  })]

/** Test runners collect the output with timers and sockets, which must stay real. */
const exemptConsole = (): ReadonlyArray<Undo> =>
  ["log", "info", "warn", "error", "debug"].map((name) =>
    intercept(console, name, {
      apply: (real, self, args) => currentOwner.run(undefined, () => Reflect.apply(real, self, args))
    })
  )

export const simulateGlobals = (): Undo => {
  const { syncBuiltinESMExports } = process.getBuiltinModule("node:module")
  const undos = [
    ...replaceDate(),
    replace(readGlobal("performance"), "now", ({ host }) => host.monotonicMs),
    replace(Reflect.get(process, "hrtime"), "bigint", ({ host }) => host.clock.monotonicTimeNanosUnsafe()),
    replace(Math, "random", ({ drawRandom }) => drawRandom().next()),
    replace(globalThis.crypto, "randomUUID", drawUuid),
    replace(process.getBuiltinModule("node:crypto"), "randomUUID", drawUuid),
    ...refuseFetch(),
    ...exemptConsole()
  ]
  syncBuiltinESMExports()
  return () => {
    for (const undo of undos.toReversed()) undo()
    syncBuiltinESMExports()
  }
}

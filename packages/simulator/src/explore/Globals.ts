/** Lets clocks and randomness follow the simulation for the code of a service, and for no other. */
import { AsyncLocalStorage } from "node:async_hooks"
import { runInThisContext } from "node:vm"
import type { Prng } from "../world/Prng.ts"
import type { SimHost } from "../world/SimHost.ts"

/** The simulated process that a piece of the user's code belongs to. */
export interface Owner {
  readonly host: SimHost
  readonly isOver: boolean
  /** A program's code must not continue after its run, where it would get the real `open` and `listen`. */
  readonly isProgram?: boolean
  /** Runs a timer's callback now, later or never. */
  readonly runTask: (task: () => void) => void
  readonly drawRandom: () => Prng
  /** For an error that a callback has thrown, or a rejection that nobody has handled. */
  readonly onUncaught: (error: unknown, promise?: unknown) => void
  readonly onRealIo: (what: string) => void
}

export const currentOwner: AsyncLocalStorage<Owner | undefined> = new AsyncLocalStorage()

/** Jest gives its tests copies of the globals. These are Node's own, which a program sees. */
export const nodeRealm: typeof globalThis = runInThisContext("globalThis")
export const realms: ReadonlyArray<typeof globalThis> = [...new Set([globalThis, nodeRealm])]

export type Undo = () => void
type AnyFunction = (...args: ReadonlyArray<unknown>) => unknown

export const redefine = (holder: object, name: PropertyKey, descriptor: PropertyDescriptor): Undo => {
  const before = Object.getOwnPropertyDescriptor(holder, name)
  Object.defineProperty(holder, name, { ...descriptor, configurable: true })
  return () =>
    void (before === undefined ? Reflect.deleteProperty(holder, name) : Object.defineProperty(holder, name, before))
}

/** Puts a proxy in the place of a function. So its fields stay, and a copy that was taken works after the run. */
export const intercept = (holder: object, name: PropertyKey, handler: ProxyHandler<AnyFunction>): Undo =>
  redefine(holder, name, { value: new Proxy(Reflect.get(holder, name) as AnyFunction, handler), writable: true })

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

/** Bytes have a stream of their own, so that drawing them does not change what `Math.random` gives. */
const byteStreams = new WeakMap<Prng, Prng>()

const fillBytes = ({ drawRandom }: Owner, view: ArrayBufferView): ArrayBufferView => {
  const stream = byteStreams.get(drawRandom()) ?? drawRandom().fork("bytes")
  byteStreams.set(drawRandom(), stream)
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  for (let i = 0; i < bytes.length; i++) bytes[i] = stream.bits()
  return view
}

/** The real function checks the argument and makes the result, whose bytes are then overwritten. */
const seedBytes = (holder: object, name: string): Undo =>
  intercept(holder, name, {
    apply: (real, self, args) => {
      const owner = currentOwner.getStore()
      if (owner === undefined) return Reflect.apply(real, self, args)
      const bytes = fillBytes(owner, Reflect.apply(real, self, args.slice(0, 1)) as ArrayBufferView)
      return name === "randomBytes" && args[1] !== undefined ? process.nextTick(args[1], null, bytes) : bytes
    }
  })

/** The bundle of the Promise API replaces the plain names of some globals by copies of its own. */
export const readGlobal = (name: string, realm: object = globalThis): object => Reflect.get(realm, name)

const replaceDate = (realm: object): ReadonlyArray<Undo> => [
  replace(readGlobal("Date", realm), "now", readWallTime),
  intercept(realm, "Date", {
    apply: () => new (readGlobal("Date", realm) as DateConstructor)().toString(),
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

/** Updates what `import { … } from "node:…"` has bound, after such a function was replaced or put back. */
export const syncImports = (): void => nodeRealm.process.getBuiltinModule("node:module").syncBuiltinESMExports()

export const simulateGlobals = (): ReadonlyArray<Undo> => [
  ...realms.flatMap((realm) => [
    ...replaceDate(realm),
    replace(readGlobal("performance", realm), "now", ({ host }) => host.monotonicMs),
    replace(Reflect.get(realm.process, "hrtime"), "bigint", ({ host }) => host.clock.monotonicTimeNanosUnsafe()),
    replace(realm.Math, "random", ({ drawRandom }) => drawRandom().next())
  ]),
  replace(globalThis.crypto, "randomUUID", drawUuid),
  replace(process.getBuiltinModule("node:crypto"), "randomUUID", drawUuid),
  seedBytes(globalThis.crypto, "getRandomValues"),
  seedBytes(process.getBuiltinModule("node:crypto"), "randomBytes"),
  ...refuseFetch(),
  ...exemptConsole()
]

/** Replaces parts of Node for the code of a program, and for no other. */
import { currentOwner, intercept, redefine, type ServiceProcess, type Undo } from "@distkv/simulator/internal/explore"
import { AsyncLocalStorage } from "node:async_hooks"
import type { EventEmitter } from "node:events"
import type { Server, Socket } from "node:net"
import type { DistKv } from "../../api/DistKv.ts"
import type { ProgramOptions } from "../App.ts"

/** What one simulated process of a program has for itself. */
export interface Program extends Pick<ProgramOptions, "fetch"> {
  readonly owner: ServiceProcess
  /** The path of its entry file. */
  readonly file: string
  /** The query in the URLs of its ES modules. */
  readonly query: string
  readonly requireCache: Record<string, NodeJS.Module | undefined>
  readonly env: NodeJS.ProcessEnv
  readonly argv: Array<string>
  /** The listeners that it has given to `process.on`. */
  readonly events: EventEmitter
  /** The servers that have begun to listen and have not closed, with their ports. */
  readonly servers: Map<Server, number>
  /** Resolves when its first HTTP server listens. */
  readonly listening: PromiseWithResolvers<void>
  /** Connects a socket to the Redis protocol of its node. It needs the option `redis`. */
  readonly connectToRedis: ((socket: Socket) => void) | undefined
  readonly open: (options: unknown) => DistKv
}

export const programs: WeakMap<object, Program> = new WeakMap()

export const findProgram = (): Program | undefined => {
  const owner = currentOwner.getStore()
  return owner === undefined ? undefined : programs.get(owner)
}

/** What `f` does and starts belongs to no simulated process. */
export const runOutside = <A>(f: () => A): A => currentOwner.run(undefined, f)

/** The file of the package whose first loading the current code belongs to. */
export const loadingPackage: AsyncLocalStorage<string> = new AsyncLocalStorage()

export const replaceCall = <Holder extends object>(
  holder: Holder,
  name: string,
  simulated: (program: Program, args: ReadonlyArray<unknown>, callReal: () => unknown, self: Holder) => unknown
): Undo =>
  intercept(holder, name, {
    apply: (real, self, args) => {
      const program = findProgram()
      const callReal = (): unknown => Reflect.apply(real, self, args)
      return program === undefined ? callReal() : simulated(program, args, callReal, self)
    }
  })

export const replaceField = (holder: object, name: PropertyKey, read: (program: Program) => unknown): Undo => {
  const real: unknown = Reflect.get(holder, name)
  const get = (): unknown => {
    const program = findProgram()
    return program === undefined ? real : read(program)
  }
  return redefine(holder, name, { get })
}

/** Uses a proxy, since imports and packages keep such an object. If `choose` gives nothing, the real one is used. */
export const replaceObject = (
  holder: object,
  name: string,
  choose: (program: Program, key: PropertyKey) => object | undefined
): Undo => {
  const real: object = Reflect.get(holder, name)
  const find = (key: PropertyKey): object => {
    const program = findProgram()
    return (program && choose(program, key)) ?? real
  }
  const value = new Proxy(real, {
    get: (_, key) => Reflect.get(find(key), key),
    set: (_, key, field) => Reflect.set(find(key), key, field),
    has: (_, key) => Reflect.has(find(key), key),
    defineProperty: (_, key, descriptor) => Reflect.defineProperty(find(key), key, descriptor),
    deleteProperty: (_, key) => Reflect.deleteProperty(find(key), key),
    getOwnPropertyDescriptor: (_, key) => Reflect.getOwnPropertyDescriptor(find(key), key),
    ownKeys: () => Reflect.ownKeys(find(""))
  })
  return redefine(holder, name, { value, writable: true })
}

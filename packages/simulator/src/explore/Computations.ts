/**
 * Lets work complete that Node does in its thread pool, and that touches nothing outside: hashes, signatures, key
 * derivation, compression, and compiling WebAssembly. It takes no simulated time.
 *
 * The jobs of `node:crypto` and `node:zlib` are caught as async resources. Replacing their functions would miss the
 * copies that were taken before the run, such as a module's `promisify(scrypt)`.
 */
import { AsyncResource } from "node:async_hooks"
import { types } from "node:util"
import { currentOwner, intercept, realms, type Undo } from "./Globals.ts"

/** Real work. Its result hands the outcome to the code that waits for it. It never rejects. */
export type Computation = Promise<() => void>

type AddComputation = (computation: Computation) => void
type Callback = (...args: ReadonlyArray<unknown>) => unknown

export const isCryptoJob = (type: string): boolean => type.endsWith("REQUEST") && type !== "HTTPCLIENTREQUEST"

/** Node uses one array for the results of all `stat` calls. */
const copyShared = (result: unknown): unknown =>
  types.isFloat64Array(result) || types.isBigInt64Array(result) ? result.slice() : result

/** Holds back the callback that Node stores in this field of a request. A synchronous request gets none. */
export const holdCallback = (request: object, field: string, add: AddComputation): void => {
  const set = (callback: Callback): void => {
    const { promise, resolve } = Promise.withResolvers<() => void>()
    const context = new AsyncResource("distkv")
    const value: Callback = (...args) => {
      const results = args.map(copyShared)
      resolve(() => context.runInAsyncScope(callback, request, ...results))
    }
    Object.defineProperty(request, field, { value, writable: true })
    add(promise)
  }
  Object.defineProperty(request, field, { configurable: true, set })
}

/** The job counts only once it runs, since Node may still refuse its arguments. */
export const adoptCryptoJob = (job: object, add: AddComputation): void =>
  holdCallback(job, "ondone", (computation) => {
    intercept(job, "run", {
      apply: (run, self, args) => {
        const result = Reflect.apply(run, self, args)
        add(computation)
        return result
      }
    })
  })

/** Lets the handle of a zlib stream use the synchronous twin of its `write`. */
export const adoptZlibHandle = (handle: object): void => {
  let onWritten: Callback
  intercept(handle, "init", {
    apply: (init, self, args) => {
      onWritten = args.find((arg) => typeof arg === "function")
      return Reflect.apply(init, self, args)
    }
  })
  intercept(handle, "write", {
    apply: (_, self, args) => {
      self.writeSync(...args)
      // After an error, the callback finds its stream destroyed.
      process.nextTick(() => onWritten.call(self))
    }
  })
}

/** Makes a call outside of the simulation, and settles like its Promise when the computation's turn has come. */
export const adoptPromise = (call: () => unknown, add: AddComputation): Promise<unknown> => {
  const result = Promise.resolve(currentOwner.run(undefined, call))
  return new Promise((resolve) => add(Promise.allSettled([result]).then(() => () => resolve(result))))
}

const adoptPromises = (holder: object, names: ReadonlyArray<string>, add: AddComputation): ReadonlyArray<Undo> =>
  names.map((name) =>
    intercept(holder, name, {
      apply: (real, self, args) => {
        const call = (): unknown => Reflect.apply(real, self, args)
        return currentOwner.getStore() === undefined ? call() : adoptPromise(call, add)
      }
    })
  )

/** WebCrypto and WebAssembly return Promises. */
export const adoptWebComputations = (add: AddComputation): ReadonlyArray<Undo> => {
  const subtle: object = Object.getPrototypeOf(crypto.subtle)
  const compilers = realms.flatMap((realm): object => Reflect.get(realm, "WebAssembly") ?? [])
  return [
    ...adoptPromises(subtle, Object.keys(subtle), add),
    ...compilers.flatMap((compiler) => adoptPromises(compiler, ["compile", "instantiate"], add))
  ]
}
